package leave

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// Helm applies the manifests of an earlier revision without rendering them again, so the chart's templates cannot check the state of the
// ensemble before a rollback.
//
// With the Parallel policy, the StatefulSet controller replaces outdated pods from the highest ordinal down. It waits for the pods with
// higher ordinals to be ready, and ignores those with lower ordinals. A rollout therefore takes the quorum if too many lower pods are
// down, and never finishes if the first new pod needs the outdated ones for a quorum. The command prevents both.

// NewRollback returns the prepare-rollback command.
func NewRollback() *cobra.Command {
	var f *operate.Flags
	var r revision
	var release, releaseNamespace string
	c := &cobra.Command{
		Use:    "prepare-rollback STATEFULSET",
		Short:  "Prepare an ensemble for a rollback of the Helm chart",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if r.name = args[0]; r.replicas < 1 || r.checksum == "" {
				return cmdline.Usagef("--replicas and --checksum are required")
			}
			if err := prepareRollback(cmd, f, r); err != nil {
				return fmt.Errorf("%w\nIf Helm now reports that another operation is in progress, delete its record of this rollback: "+
					"kubectl delete secret --namespace %s --selector owner=helm,name=%s,status=pending-rollback", err, releaseNamespace, release)
			}
			return nil
		},
	}
	c.Flags().StringVar(&release, "release", "", "name of the Helm release")
	c.Flags().StringVar(&releaseNamespace, "release-namespace", "default", "namespace of the Helm release")
	c.Flags().StringVar(&r.namespace, "namespace", "default", "namespace of the StatefulSet")
	c.Flags().IntVar(&r.replicas, "replicas", 0, "number of pods after the rollback")
	c.Flags().IntVar(&r.partition, "partition", 0, "lowest ordinal that the rollback restarts")
	c.Flags().StringVar(&r.image, "image", "", "image of the pods after the rollback")
	c.Flags().StringVar(&r.checksum, "checksum", "", "annotation checksum/pod of the pods after the rollback")
	c.Flags().StringVar(&r.quorum, "quorum", "", "annotation troupe/quorum of the StatefulSet after the rollback")
	c.Flags().BoolVar(&r.ephemeral, "ephemeral", false, "never delete pods, because they have no persistent volumes")
	f = operate.Add(c, false)
	return c
}

func prepareRollback(cmd *cobra.Command, f *operate.Flags, r revision) error {
	ctx, stop := operate.Context(cmd)
	defer stop()
	o, err := f.HTTP(cmd)
	if err != nil {
		return err
	}
	api, err := inCluster()
	if err == nil {
		// Helm leaves this Job behind when an upgrade times out, and it would remove members after the rollback.
		err := api.cancelJob(ctx, r.name+"-scale-down")
		if errors.Is(err, errJobActive) {
			return fmt.Errorf("%w\nDelete the Job %s-scale-down and its pods, and repeat the rollback", err, r.name)
		}
		if err != nil { // without a Role, no rollback can read the Job, whether or not it exists
			cmd.PrintErrln("warning: cannot cancel the scale-down Job:", err)
		}
	}
	server, report, refused := findServing(ctx, o)
	members := r.stateOf(report)
	var s state
	if err == nil {
		s, err = api.state(ctx, r)
	}
	if err != nil {
		cmd.PrintErrln("warning: cannot read the pods, assuming that the rollback restarts all of them:", err)
		if refused != nil {
			return refused
		}
		s = members
	}
	if s.foreign {
		return fmt.Errorf("the StatefulSet %s belongs to another chart: %s", r.name, r.fullStop())
	}
	s.led, s.voters = server != "", report.Voters
	if s.inOutage() {
		cmd.PrintErrln("the ensemble has no quorum, so its membership is not changed")
		names, err := r.planOutage(s)
		if len(names) == 0 {
			return err
		}
		cmd.PrintErrln("replacing", strings.Join(names, ", "), "and their StatefulSet; if Helm stops now, roll back to this revision again")
		if err := api.replace(ctx, r, names); err != nil { // the rollback must continue, because it recreates the StatefulSet
			cmd.PrintErrln("warning: delete these pods after the rollback:", err)
		}
		return nil
	}
	if err := r.checkServing(s); err != nil {
		return err
	}
	if names := r.removedPods(s, report); len(names) > 0 {
		cmd.PrintErrln("restarting", strings.Join(names, ", "), "so that they rejoin")
		if err := api.remove(ctx, api.pods, "Background", names...); err != nil {
			cmd.PrintErrln("warning: delete these pods after the rollback:", err)
		}
	}
	if max(len(s.pods), len(members.pods)) <= r.replicas {
		return nil
	}
	remove := New()
	remove.SilenceUsage, remove.SilenceErrors = true, true
	remove.SetArgs([]string{fmt.Sprint("--above=", r.replicas), "--yes", "--server=" + cmp.Or(server, o.Servers)})
	return remove.ExecuteContext(ctx)
}

// findServing returns a server that reports a leader, and its report. If there is none, it returns "", a report with only the number
// of voters, and the errors of the servers that were reachable.
func findServing(ctx context.Context, o adminport.Options) (string, status.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	servers := strings.Split(o.Servers, ",")
	reports, errs := make([]status.Report, len(servers)), make([]error, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		all.Go(func() {
			port, err := adminport.FindClientPort(ctx, adminport.Options{Servers: server, HTTP: o.HTTP})
			if err == nil {
				errs[i] = port.Get(ctx, "/status", nil, &reports[i])
			} else if !errors.As(err, new(*adminport.NotFoundError)) {
				errs[i] = err
			}
		})
	}
	all.Wait()
	if i := slices.IndexFunc(reports, func(r status.Report) bool { return r.Leader != 0 }); i >= 0 {
		return servers[i], reports[i], nil
	}
	largest := slices.MaxFunc(reports, func(a, b status.Report) int { return a.Voters - b.Voters })
	return "", status.Report{Voters: largest.Voters}, errors.Join(errs...)
}

// stateOf estimates the state of the pods from the members' own report. Pod N is server N+1.
func (r revision) stateOf(report status.Report) (s state) {
	for _, m := range report.Members {
		isPod := func(address string) bool { return strings.HasPrefix(address, r.podName(int(m.ID)-1)+".") }
		if m.ID > 0 && m.Role != "" && slices.ContainsFunc(m.Addresses, isPod) {
			s.pods = append(s.pods, make([]pod, max(0, int(m.ID)-len(s.pods)))...)
			s.pods[m.ID-1] = pod{ready: m.InSync, outdated: true}
		}
	}
	return s
}
