// lockstep live etcd --adapter ./etcd_mutex
package main

import (
	"bufio"
	"fmt"
	"os"
	"strconv"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

func main() {
	ttl, _ := strconv.Atoi(os.Getenv("LOCK_TTL_MS"))
	client, _ := clientv3.NewFromURL(os.ExpandEnv("$LOCK_HOST:$LOCK_PORT"))
	var session *concurrency.Session
	fmt.Println("lockstep: ready")
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var err error
		switch in.Text() {
		case "acquire":
			if session, err = concurrency.NewSession(client, concurrency.WithTTL((ttl+999)/1000)); err != nil {
				break
			}
			if err = concurrency.NewMutex(session, os.Getenv("LOCK_NAME")).Lock(client.Ctx()); err != nil {
				session.Close()
				break
			}
			go func(done <-chan struct{}) { <-done; fmt.Println("lockstep: lost") }(session.Done())
		case "release":
			err = session.Close() // revokes the lease, and so deletes the key
		}
		if err != nil {
			fmt.Println("lockstep:", in.Text(), "unknown", err)
		} else {
			fmt.Println("lockstep:", in.Text(), "ok") // also to check: only `lost` ends the belief
		}
	}
}
