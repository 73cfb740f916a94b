#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// Leader election of Kubernetes: a Lease object that the leader renews every 2 s. The API server
/// refuses an update if the object has changed since its writer read it. A candidate takes the
/// lease if the object has not changed for 15 s, by the candidate's own clock. A leader that cannot
/// renew its lease for 10 s stops. If the scenario sets another TTL than 15 s, the other two times
/// change in proportion.
///
/// client-go says itself that it does not guarantee a single leader, because there are no fencing
/// tokens. It has three more gaps, and `stops_by_clock` closes them:
/// * The 10 s begin with the first renewal that fails, not with the last one that succeeded.
/// * They also begin anew after a pause of the process, even if there is another leader by then.
///   If the new leader has released the lease, the old leader takes it again and is never told.
/// * With ReleaseOnCancel, the leader first waits for the answer to its release, and only then
///   stops its work.
///
/// A late ReleaseOnCancel can also free the lease of the next leader (`release_compares`).
///
/// client-go sets a request timeout only if the program creates its lock with NewFromKubeconfig. To
/// model a program that does not, set `request_timeout` to the renew deadline.
///
/// A client sends all requests over one HTTP/2 connection, and keeps it even if a request times
/// out. So the elected client loses its lease if its API server hangs, even if the other servers
/// are healthy.
///
/// If no server takes the connection, an attempt fails at once, and the next begins 2 s later.
/// Unlike client-go, the model waits 2 s before its first renewal, and repeats a release after a
/// conflict.
///
/// Sources: client-go 0.36.3, tools/leaderelection/leaderelection.go (Run, release,
/// renew, tryAcquireOrRenew), NewFromKubeconfig in its package resourcelock (request timeout),
/// configureHTTP2Transport in apimachinery's util/net/http.go,
/// https://kubernetes.io/docs/concepts/architecture/leases/. kubernetes/kubernetes pull requests
/// 114872 (whose lease length counts), 98059 (request timeout), 71490 and 139991 (ReleaseOnCancel).
namespace lockstep::models {

std::unique_ptr<world::Service> make_kubernetes(const scenario::Resolved& settings,
                                                world::Recorder& recorder);
world::ServiceFace kubernetes_face();

}  // namespace lockstep::models
