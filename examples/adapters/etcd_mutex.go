// lockstep live etcd --adapter ./etcd_mutex
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

func main() {
	ttl, _ := strconv.Atoi(os.Getenv("LOCK_TTL_MS"))
	wait := 24 * time.Hour
	if ms, err := strconv.Atoi(os.Getenv("LOCK_WAIT_MS")); err == nil {
		wait = time.Duration(ms) * time.Millisecond
	}
	client, _ := clientv3.NewFromURL(os.ExpandEnv("$LOCK_HOST:$LOCK_PORT"))
	var session *concurrency.Session
	release := func() {}
	fmt.Println("lockstep: ready")
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var err error
		switch in.Text() {
		case "acquire":
			if session, err = concurrency.NewSession(client, concurrency.WithTTL((ttl+999)/1000)); err != nil {
				break
			}
			waiting, cancel := context.WithTimeout(client.Ctx(), wait)
			err = concurrency.NewMutex(session, os.Getenv("LOCK_NAME")).Lock(waiting)
			cancel()
			if err != nil {
				session.Close()
				break
			}
			// A release also ends the session, but that is no loss.
			holding, cancel := context.WithCancel(context.Background())
			release = cancel
			go func(done <-chan struct{}) {
				if <-done; holding.Err() == nil {
					fmt.Println("lockstep: lost")
				}
			}(session.Done())
		case "release":
			release()
			err = session.Close() // revokes the lease, and so deletes the key
		}
		if err == context.DeadlineExceeded {
			fmt.Println("lockstep:", in.Text(), "no")
		} else if err != nil {
			fmt.Println("lockstep:", in.Text(), "unknown", err)
		} else {
			fmt.Println("lockstep:", in.Text(), "ok") // also to check: only `lost` ends the belief
		}
	}
}
