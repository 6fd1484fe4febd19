//go:build bed

// Package bed names the programs that `go build` makes here, so that their modules stay in go.sum.
package bed

import _ "github.com/kubeflow/mpi-operator/cmd/mpi-operator"
