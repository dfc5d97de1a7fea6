// Runs three brokers of franz-go's kfake on loopback, prints an address, and ends at a signal or after ten minutes.
package main

import (
	"fmt"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
)

func main() {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(3))
	if err != nil {
		log.Fatal(err)
	}
	defer cluster.Close()
	fmt.Println(cluster.ListenAddrs()[0])
	time.Sleep(10 * time.Minute)
}
