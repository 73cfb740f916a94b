// lockstep live kubernetes --adapter './kubernetes_election -release-on-cancel'
//
// Build it in your own module, to test your version of client-go, or in an empty folder:
//
//	go mod init kubernetes_election && go mod tidy && go build kubernetes_election.go
//
// Without -release-on-cancel, the next leader always waits for a lease, so add --max-idle 30s.
// With it, a cut gives two leaders about every other time: --situation holder-cut-off --runs 8.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

var releases = flag.Bool("release-on-cancel", false, "set ReleaseOnCancel")

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Runs for leader. A program works until `term` ends, which is nil if the wait was in vain.
func campaign() (term context.Context, resign func()) {
	// The usual 15 s, 10 s and 2 s, in proportion to the lease.
	lease := must(time.ParseDuration(os.Getenv("LOCK_TTL_MS") + "ms"))
	deadline, retry := lease*2/3, lease*2/15
	lock := must(resourcelock.NewFromKubeconfig("leases", "default", os.Getenv("LOCK_NAME"),
		resourcelock.ResourceLockConfig{Identity: string(uuid.NewUUID())},
		must(clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))), deadline))
	elected, stopped := make(chan context.Context, 1), make(chan struct{})
	running, cancel := context.WithCancel(context.Background())
	go leaderelection.RunOrDie(running, leaderelection.LeaderElectionConfig{
		Lock: lock, LeaseDuration: lease, RenewDeadline: deadline, RetryPeriod: retry,
		ReleaseOnCancel: *releases,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(term context.Context) { elected <- term },
			OnStoppedLeading: func() { close(stopped) },
		},
	})
	resign = func() { cancel(); <-stopped }
	var timeout <-chan time.Time
	if wait, err := time.ParseDuration(os.Getenv("LOCK_WAIT_MS") + "ms"); err == nil {
		timeout = time.After(wait)
	}
	select {
	case term = <-elected:
	case <-timeout:
		resign()
	}
	return term, resign
}

func main() {
	flag.Parse()
	var term context.Context
	resign := func() {}
	fmt.Println("lockstep: ready")
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		if in.Text() == "acquire" {
			term, resign = campaign()
		}
		answer := "ok"
		if in.Text() == "release" {
			resign()
		} else if term == nil || term.Err() != nil {
			answer = "no"
		}
		fmt.Println("lockstep:", in.Text(), answer)
	}
}
