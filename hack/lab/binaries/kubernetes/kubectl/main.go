// Command kubectl is linked on its own, because tests call it thousands of times and
// the control plane's packages take several times as long to initialise as it does.
package main

import (
	"os"

	"k8s.io/component-base/cli"
	"k8s.io/kubectl/pkg/cmd"
)

func main() {
	os.Exit(cli.Run(cmd.NewDefaultKubectlCommand()))
}
