module antipode.dev/lab/tether

go 1.27.0
