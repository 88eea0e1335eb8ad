// Command jars prints the folder with the jars of a release of Apache Kafka. Maven copies them
// there the first time:
//
//	cd e2e/kafka && go run ./jars 3.9.2
package main

import (
	"context"
	"fmt"
	"os"

	"soakkafka/cluster"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: jars VERSION")
		os.Exit(2)
	}
	logf := func(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }
	dir, err := cluster.Jars(context.Background(), os.Args[1], logf)
	if err != nil {
		logf("error: %v", err)
		os.Exit(1)
	}
	fmt.Println(dir)
}
