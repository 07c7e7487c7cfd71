// Pins the source of Argo CD for its CRDs and default settings. The program comes from prebuilt/argocd.sha256.
module antipode.dev/lab/argo-cd

go 1.27.0

require github.com/argoproj/argo-cd/v3 v3.4.3
