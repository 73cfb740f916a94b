// The same as pairs.cpp, with the Mutex of etcd's Go client.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	pairs, err := strconv.Atoi(os.Args[1])
	check(err)
	client, err := clientv3.NewFromURL(strings.TrimPrefix(os.Getenv("LOCKSTEP_SERVER"), "etcd://"))
	check(err)
	session, err := concurrency.NewSession(client, concurrency.WithTTL(600))
	check(err)
	mutex := concurrency.NewMutex(session, "lockstep/pairs")
	pair := func() {
		check(mutex.Lock(context.Background()))
		check(mutex.Unlock(context.Background()))
	}
	pair()
	fmt.Println("ready")
	input := bufio.NewScanner(os.Stdin)
	input.Scan()
	began := time.Now()
	for done := 0; done < pairs; done++ {
		pair()
	}
	fmt.Println(time.Since(began).Seconds() * 1000 / float64(pairs))
	input.Scan()
}
