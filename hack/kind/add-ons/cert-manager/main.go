// Starts cert-manager's controllers, webhook or CA injector, with the arguments that its chart passes.
// The published Go module has all three, but not their commands. Only the CA and self-signed issuers are included.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"time"

	"github.com/cert-manager/cert-manager/internal/webhook"
	"github.com/cert-manager/cert-manager/pkg/api"
	"github.com/cert-manager/cert-manager/pkg/controller"
	"github.com/cert-manager/cert-manager/pkg/controller/cainjector"
	"github.com/cert-manager/cert-manager/pkg/logs"
	"github.com/cert-manager/cert-manager/pkg/webhook/options"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/kubernetes/scheme"
	runtime "sigs.k8s.io/controller-runtime"

	_ "github.com/cert-manager/cert-manager/pkg/controller/certificate-shim/ingresses"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/selfsigned"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/clusterissuers"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
)

var (
	part              = pflag.String("part", "controller", "controller, webhook or cainjector")
	resourceNamespace = pflag.String("cluster-resource-namespace", "", "where ClusterIssuers have their Secrets")
	leaseNamespace    = pflag.String("leader-election-namespace", "", "where the leader's Lease is")
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Leaders are elected as in the real commands, because that needs the chart's Roles in kube-system.
func newManager(lease string) runtime.Manager {
	config := runtime.GetConfigOrDie()
	// This is also the field manager.
	config.UserAgent = "cert-manager-" + *part
	return must(runtime.NewManager(config, runtime.Options{
		Scheme: must(api.Scheme, scheme.AddToScheme(api.Scheme)), LeaderElection: true, LeaderElectionID: lease, LeaderElectionNamespace: *leaseNamespace,
		LeaseDuration: new(60 * time.Second), RenewDeadline: new(40 * time.Second), RetryPeriod: new(15 * time.Second),
		LeaderElectionReleaseOnCancel: true, HealthProbeBindAddress: ":9403", LivenessEndpointName: "/livez",
	}))
}

type controllers struct{}

func (controllers) Start(ctx context.Context) error {
	settings := controller.ContextOptions{}
	settings.ClusterResourceNamespace = *resourceNamespace
	settings.DefaultIssuerKind, settings.DefaultIssuerGroup = "Issuer", "cert-manager.io"
	settings.CertificateRequestMinimumBackoffDuration, settings.CertificateRequestMaximumBackoffDuration = time.Hour, 32*time.Hour
	group, ctx := errgroup.WithContext(ctx)
	factory := must(controller.NewContextFactory(ctx, settings))
	for _, construct := range controller.Known() {
		each := must(construct(factory))
		group.Go(func() error { return each.Run(2, ctx) })
	}
	shared := must(factory.Build())
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	return group.Wait()
}

func run(ctx context.Context) error {
	configuration := must(options.NewWebhookConfiguration())
	options.AddConfigFlags(pflag.CommandLine, configuration)
	pflag.CommandLine.ParseErrorsAllowlist.UnknownFlags = true
	pflag.Parse()
	switch *part {
	case "webhook":
		return must(webhook.NewCertManagerWebhookServer(logs.Log, *configuration)).Run(ctx)
	case "cainjector":
		manager := newManager("cert-manager-cainjector-leader-election")
		kinds := map[string]bool{cainjector.MutatingWebhookConfigurationName: true, cainjector.ValidatingWebhookConfigurationName: true}
		setup := cainjector.SetupOptions{EnableCertificatesDataSource: true, EnabledReconcilersFor: kinds}
		return must(manager, cainjector.RegisterAllInjectors(ctx, manager, setup)).Start(ctx)
	case "controller":
		manager := newManager("cert-manager-controller")
		alive := func(*http.Request) error { return nil }
		return must(manager, errors.Join(manager.Add(controllers{}), manager.AddHealthzCheck("process", alive))).Start(ctx)
	}
	return fmt.Errorf("unknown part %q", *part)
}

func main() {
	runtime.SetLogger(logs.Log)
	if err := run(runtime.SetupSignalHandler()); err != nil {
		log.Fatal(err)
	}
}
