// Producers writes uncompressed random records at a steady rate, until SIGTERM. Each producer sends one request in each
// interval, with batches for randomly chosen partitions. A key begins with the time of its send, in Unix nanoseconds.
package main

import (
	"context"
	"encoding/binary"
	"flag"
	"log"
	"math/rand/v2"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	broker     = flag.String("broker", "", "its address")
	topic      = flag.String("topic", "", "its name")
	partitions = flag.Int("partitions", 1, "of the topic")
	producers  = flag.Int("producers", 1, "their number")
	interval   = flag.Duration("interval", time.Second, "between the requests of one producer")
	batches    = flag.Int("batches", 1, "in a request")
	records    = flag.Int("records", 1, "in a batch")
	keyBytes   = flag.Int("key-bytes", 8, "at least 8")
	valueBytes = flag.Int("value-bytes", 0, "of a record")
)

// Records are cut from this much noise, which is cheaper than fresh bytes and too much for a codec to find repetitions.
const noiseBytes = 32 << 20

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func produce(stop context.Context, number int, due time.Time, noise []byte) {
	// Records leave only at a Flush, so a producer that is late still sends requests of the same shape.
	client, err := kgo.NewClient(kgo.SeedBrokers(*broker), kgo.DefaultProduceTopic(*topic), kgo.ManualFlushing(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	check(err)
	defer client.Close()
	random := rand.New(rand.NewPCG(uint64(number), 0))
	cut := func(size int) []byte { return noise[random.IntN(len(noise)-size):][:size] }
	ctx := context.Background()
	for ; stop.Err() == nil; due = due.Add(*interval) {
		time.Sleep(time.Until(due))
		now := time.Now()
		for _, partition := range random.Perm(*partitions)[:*batches] {
			for range *records {
				key := binary.BigEndian.AppendUint64(make([]byte, 0, *keyBytes), uint64(now.UnixNano()))
				key = append(key, cut(*keyBytes-len(key))...)
				record := &kgo.Record{Partition: int32(partition), Key: key, Value: cut(*valueBytes), Timestamp: now}
				client.Produce(ctx, record, func(_ *kgo.Record, err error) { check(err) })
			}
		}
		check(client.Flush(ctx))
	}
}

func main() {
	flag.Parse()
	stop, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	noise := make([]byte, noiseBytes)
	rand.NewChaCha8([32]byte{}).Read(noise)
	begin := time.Now()
	var group sync.WaitGroup
	for number := range *producers {
		stagger := *interval * time.Duration(number) / time.Duration(*producers)
		group.Go(func() { produce(stop, number, begin.Add(stagger), noise) })
	}
	group.Wait()
}
