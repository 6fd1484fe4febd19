//go:build bed

// Package bed names the programs that `go build` makes here, so that their modules stay in go.sum.
package bed

import (
	_ "github.com/ray-project/kuberay/ray-operator"
	_ "sigs.k8s.io/jobset"
	_ "sigs.k8s.io/lws/cmd"
)
