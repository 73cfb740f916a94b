openapi: 3.1.0
info:
  title: lockstepd
  version: "1"
  description: |
    Locks with leases and fencing tokens. Any server takes any call. http.md says how to use them.

    Later versions may add members to answers. The server ignores members of requests that it does
    not know. Each member of a request body may stand in the query instead. A path that is not
    listed gets the response NotFound, and a method that is not listed gets WrongMethod.

    Any request may have the header Lockstep-Cluster with a ClusterId. The server of another cluster
    then does nothing, and answers 421 with its own `cluster`.

    The service has no record in production yet.
servers:
  - url: http://127.0.0.1:7400
security:
  - certificate: []
  - {}
tags:
  - {name: locks, description: "Needs the role client, admin or server."}
  - {name: sessions, description: One lease for many locks. Needs the same roles as locks.}
  - {name: cluster, description: Needs the role admin or server.}
  - {name: monitoring}

paths:
  /locks/{resourceKey}/acquire:
    parameters: [$ref: "#/components/parameters/resourceKey"]
    post:
      operationId: acquire
      tags: [locks]
      summary: Take a lock, or wait for it
      parameters: [$ref: "#/components/parameters/IdempotencyKey"]
      requestBody: &acquireBody
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [clientId]
              oneOf: [required: [leaseDurationMs], required: [sessionId]]
              properties:
                clientId: {$ref: "#/components/schemas/ClientId"}
                leaseDurationMs: {$ref: "#/components/schemas/Lease"}
                sessionId: {$ref: "#/components/schemas/SessionId"}
                waitMs:
                  type: integer
                  minimum: 0
                  default: 0
                  description: |
                    How long to wait in the FIFO queue. Closing the connection leaves the queue.
                    The maximum is the server's --wait-max, by default one hour.
                keepPlace:
                  type: boolean
                  default: false
                  description: Stay in the queue if the connection closes. Needs an Idempotency-Key.
                members: {$ref: "#/components/schemas/WantsMembers"}
                value: {$ref: "#/components/schemas/Value", description: Only a campaign reads it.}
                atLeastMs:
                  type: integer
                  minimum: 0
                  default: 0
                  description: Only a campaign reads it. The grant and its session do not expire for so long. At most --lease-max.
            example: {clientId: worker-7, leaseDurationMs: 30000}
      responses: &acquireAnswers
        "200":
          description: The caller holds the lock. In a session, validForMs covers this lock alone.
          content:
            application/json:
              schema:
                type: object
                required: [acquired, fencingToken, expiresAt, validForMs]
                properties:
                  acquired: {const: true}
                  fencingToken: {$ref: "#/components/schemas/Token"}
                  expiresAt: {$ref: "#/components/schemas/Expiry"}
                  validForMs: {$ref: "#/components/schemas/ValidFor"}
                  members: {$ref: "#/components/schemas/Members"}
                  cluster: {$ref: "#/components/schemas/ClusterId"}
                  warning: {$ref: "#/components/schemas/Warning"}
        "409":
          description: The lock is held, even if by this clientId; or the session has ended.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Refusal", required: [acquired]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotOwner"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Limit"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /locks/{resourceKey}/campaign:
    parameters: [$ref: "#/components/parameters/resourceKey"]
    post:
      operationId: campaign
      tags: [locks]
      summary: Acquire with a value or a minimum time
      parameters: [$ref: "#/components/parameters/IdempotencyKey"]
      requestBody: *acquireBody
      responses:
        <<: *acquireAnswers

  /locks/{resourceKey}/watch:
    parameters: [$ref: "#/components/parameters/resourceKey"]
    get:
      operationId: watch
      tags: [locks]
      summary: Wait until the lock has another holder
      description: Monitors may call this, too. No answer is older than an earlier one of any server.
      parameters:
        - name: fencingToken
          in: query
          description: Of the holder that the caller saw last; 0 for nobody.
          schema: {type: integer, format: int64, minimum: 0, default: 0}
        - {name: waitMs, in: query, description: At most --wait-max., schema: {type: integer, minimum: 0, default: 30000}}
        - {name: members, in: query, schema: {$ref: "#/components/schemas/WantsMembers"}}
      responses:
        "200":
          description: The holder has changed, or waitMs is over. The answer has no times and no waiters.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Lock", required: [changed]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "503": {$ref: "#/components/responses/Unavailable"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /locks/{resourceKey}/renew:
    parameters: [$ref: "#/components/parameters/resourceKey"]
    post:
      operationId: renew
      tags: [locks]
      summary: Start the lease again, with the duration of the acquire
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Grant"}
      responses:
        "200":
          description: The caller still holds the lock.
          content:
            application/json:
              schema:
                type: object
                required: [renewed, newExpiresAt, validForMs]
                properties:
                  renewed: {const: true}
                  newExpiresAt: {$ref: "#/components/schemas/Expiry"}
                  validForMs: {$ref: "#/components/schemas/ValidFor"}
                  members: {$ref: "#/components/schemas/Members"}
                  cluster: {$ref: "#/components/schemas/ClusterId"}
        "409":
          description: The caller does not hold the lock with this token, and must stop at once.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Refusal", required: [renewed]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotOwner"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /locks/{resourceKey}/revoke:
    parameters: [$ref: "#/components/parameters/resourceKey"]
    post:
      operationId: revoke
      tags: [cluster]
      summary: Take a lock from its holder
      description: |
        `lockstepctl release --force` makes this call. The holder's renewals get 409, and so do
        those of its session without `partial`. The lock passes on when the holder releases it, or when
        its promised time is over. A change of leader can make that wait longer.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                fencingToken:
                  $ref: "#/components/schemas/Token"
                  description: Only this grant. Without it, a repeat could hit the next holder.
                immediately:
                  type: boolean
                  default: false
                  description: Do not wait. The old holder may then work beside the next one.
      responses:
        "200":
          description: This grant is revoked.
          content:
            application/json:
              schema:
                type: object
                required: [revoked, clientId, fencingToken, remainingMs]
                properties:
                  revoked: {const: true}
                  clientId: {$ref: "#/components/schemas/ClientId"}
                  fencingToken: {$ref: "#/components/schemas/Token"}
                  remainingMs: {$ref: "#/components/schemas/Count"}
        "409":
          description: Nobody holds the lock with this token.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Refusal", required: [revoked]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotAdmin"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /locks/{resourceKey}:
    parameters: [$ref: "#/components/parameters/resourceKey"]
    delete:
      operationId: release
      tags: [locks]
      summary: Release a lock
      description: Some proxies drop the body of a DELETE. Use the query then.
      parameters:
        - {name: clientId, in: query, schema: {$ref: "#/components/schemas/ClientId"}}
        - {name: fencingToken, in: query, schema: {$ref: "#/components/schemas/Token"}}
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Grant"}
      responses:
        "200":
          description: The lock is free, or belongs to the first waiter.
          content:
            application/json:
              schema:
                type: object
                required: [released]
                properties:
                  released: {const: true}
                  members: {$ref: "#/components/schemas/Members"}
                  cluster: {$ref: "#/components/schemas/ClusterId"}
        "409":
          description: The caller does not hold the lock with this token. After a retry, this is harmless.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Refusal", required: [released]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotOwner"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}
    get:
      operationId: showLock
      tags: [locks]
      summary: Show the holder and the waiters
      responses:
        "200":
          description: The lock, which may be free.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Lock", required: [waiters]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "503": {$ref: "#/components/responses/Unavailable"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /locks:
    get:
      operationId: listLocks
      tags: [locks]
      summary: List the locks in use, ordered by key
      parameters:
        - {name: prefix, in: query, schema: {type: string}}
        - {name: after, in: query, schema: {type: string}, description: The last key of the page before.}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
      responses:
        "200":
          description: One page, without the names of waiters.
          content:
            application/json:
              schema:
                type: object
                required: [locks, more]
                properties:
                  locks: {type: array, items: {$ref: "#/components/schemas/Lock"}}
                  more: {type: boolean}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "503": {$ref: "#/components/responses/Unavailable"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /sessions:
    post:
      operationId: openSession
      tags: [sessions]
      summary: Open a session
      parameters: [$ref: "#/components/parameters/IdempotencyKey"]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [clientId, leaseDurationMs]
              properties:
                clientId: {$ref: "#/components/schemas/ClientId"}
                leaseDurationMs: {$ref: "#/components/schemas/Lease"}
                members: {$ref: "#/components/schemas/WantsMembers"}
      responses:
        "200":
          description: The session is open in every shard.
          content:
            application/json:
              schema:
                type: object
                required: [opened, sessionId, expiresAt, validForMs]
                properties:
                  opened: {const: true}
                  sessionId: {$ref: "#/components/schemas/SessionId"}
                  expiresAt: {$ref: "#/components/schemas/Expiry"}
                  validForMs: {$ref: "#/components/schemas/ValidFor"}
                  members: {$ref: "#/components/schemas/Members"}
                  cluster: {$ref: "#/components/schemas/ClusterId"}
        "409":
          description: The session ended before the call could be answered. Open another one.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Refusal", required: [opened]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Limit"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /sessions/{sessionId}/renew:
    parameters: [$ref: "#/components/parameters/sessionId"]
    post:
      operationId: renewSession
      tags: [sessions]
      summary: Start the lease of all its locks again
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [clientId]
              properties:
                clientId: {$ref: "#/components/schemas/ClientId"}
                partial:
                  type: boolean
                  description: While one of the locks is revoked, list the others instead of answering 409.
                members: {$ref: "#/components/schemas/WantsMembers"}
      responses:
        "200":
          description: The lease covers exactly the listed locks. Stop using any other.
          content:
            application/json:
              schema:
                type: object
                required: [renewed, newExpiresAt, validForMs, locks]
                properties:
                  renewed: {const: true}
                  newExpiresAt: {$ref: "#/components/schemas/Expiry"}
                  validForMs: {$ref: "#/components/schemas/ValidFor"}
                  members: {$ref: "#/components/schemas/Members"}
                  cluster: {$ref: "#/components/schemas/ClusterId"}
                  locks:
                    type: array
                    items:
                      type: object
                      required: [resourceKey, fencingToken]
                      properties:
                        resourceKey: {$ref: "#/components/schemas/ResourceKey"}
                        fencingToken: {$ref: "#/components/schemas/Token"}
        "409":
          description: The session has ended, or belongs to another clientId. Stop using its locks.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Refusal", required: [renewed]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotOwner"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /sessions/{sessionId}:
    parameters: [$ref: "#/components/parameters/sessionId"]
    delete:
      operationId: closeSession
      tags: [sessions]
      summary: Close a session, and release its locks
      parameters:
        - name: afterAtLeast
          in: query
          description: Each grant with atLeastMs stays until that time is over.
          schema: {type: boolean, default: false}
        - {name: members, in: query, schema: {$ref: "#/components/schemas/WantsMembers"}}
      requestBody: {$ref: "#/components/requestBodies/Owner"}
      responses:
        "200":
          description: The session has ended.
          content:
            application/json:
              schema:
                type: object
                required: [closed]
                properties:
                  closed: {const: true}
                  members: {$ref: "#/components/schemas/Members"}
                  cluster: {$ref: "#/components/schemas/ClusterId"}
        "409":
          description: The session had already ended, or belongs to another clientId.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Refusal", required: [closed]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotOwner"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /health:
    get:
      operationId: health
      tags: [monitoring]
      summary: Whether this server can take calls
      security: []
      responses:
        "200":
          description: It knows a leader for each shard, and is not stopping.
          content:
            application/json:
              schema:
                type: object
                required: [healthy]
                properties:
                  healthy: {const: true}
                  certificateExpiresAt: &certificateExpiry
                    {type: string, format: date-time, description: "Only with TLS. Afterwards, /health answers 503."}
        "503": {$ref: "#/components/responses/Unavailable"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /metrics:
    get:
      operationId: metrics
      tags: [monitoring]
      summary: Metrics of this server
      responses:
        "200":
          description: The text format of Prometheus.
          content:
            text/plain:
              schema: {type: string}
        "401": {$ref: "#/components/responses/NoCertificate"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /cluster:
    get:
      operationId: showCluster
      tags: [cluster]
      summary: This server's own view, which needs no leader
      responses:
        "200":
          description: The view. Each shard is one Raft group.
          content:
            application/json:
              schema:
                type: object
                required: [cluster, member, shards, groups]
                properties:
                  certificateExpiresAt: *certificateExpiry
                  warnings: {type: array, items: {type: string}, description: "Only with TLS: about the certificates."}
                  bindsHolders: {type: boolean, description: "Only with TLS: this server runs with --bind-holders."}
                  cluster: {$ref: "#/components/schemas/ClusterId"}
                  member: {$ref: "#/components/schemas/MemberId"}
                  shards: {$ref: "#/components/schemas/Shards"}
                  groups: {type: array, items: {$ref: "#/components/schemas/Group"}}
                  quietForMs: {type: integer, minimum: 1, description: "Only after a restore: the time until locks are granted again."}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotAdmin"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /cluster/members:
    post:
      operationId: addLearner
      tags: [cluster]
      summary: Add a learner with a new id
      description: "`lockstepd join` makes this call, and creates the learner's data folder."
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [address]
              properties:
                address: {type: string, description: "HOST:PORT"}
      responses:
        "200":
          description: The learner is a member of each shard.
          content:
            application/json:
              schema:
                type: object
                required: [cluster, member, shards]
                properties:
                  cluster: {$ref: "#/components/schemas/ClusterId"}
                  member: {$ref: "#/components/schemas/MemberId"}
                  shards: {$ref: "#/components/schemas/Shards"}
        "409": {$ref: "#/components/responses/Unchanged"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotAdmin"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /cluster/members/{id}/promote:
    parameters: [$ref: "#/components/parameters/id"]
    post:
      operationId: promoteMember
      tags: [cluster]
      summary: Make a learner a voter
      description: Waits up to 20 s for the learner to catch up.
      responses: &change
        "200":
          description: The change is made.
          content:
            application/json:
              schema: {type: object, required: [done], properties: {done: {const: true}}}
        "409": {$ref: "#/components/responses/Unchanged"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotAdmin"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/Unknown"}
        4XX: {$ref: "#/components/responses/BadHttp"}

  /cluster/members/{id}:
    parameters: [$ref: "#/components/parameters/id"]
    delete:
      operationId: removeMember
      tags: [cluster]
      summary: Remove a member for good
      responses: *change

  /cluster/leader:
    post:
      operationId: transferLeadership
      tags: [cluster]
      summary: Hand leadership to a voter
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [member]
              properties:
                member: {$ref: "#/components/schemas/MemberId"}
                group: {type: integer, minimum: 0, description: Only this shard. The default is all.}
      responses: *change

  /cluster/backup:
    get:
      operationId: backup
      tags: [cluster]
      summary: The input of `lockstepd restore`
      responses:
        "200":
          description: The backup. It has no locks, because their holders may have changed since.
          content:
            application/json:
              schema:
                type: object
                required: [format, version, cluster, shards, takenAt, highestToken, leaseMaxMs]
                properties:
                  format: {const: lockstep-backup}
                  version: {const: 1}
                  cluster: {$ref: "#/components/schemas/ClusterId"}
                  shards: {$ref: "#/components/schemas/Shards"}
                  takenAt: {type: string, format: date-time}
                  highestToken: {$ref: "#/components/schemas/Count"}
                  leaseMaxMs: {$ref: "#/components/schemas/Count"}
                  coversLeases: {type: boolean, description: "True if leaseMaxMs also covers leases from earlier limits."}
        "401": {$ref: "#/components/responses/NoCertificate"}
        "403": {$ref: "#/components/responses/NotAdmin"}
        "503": {$ref: "#/components/responses/Unavailable"}
        4XX: {$ref: "#/components/responses/BadHttp"}

components:
  securitySchemes:
    certificate:
      type: mutualTLS
      description: |
        The certificate's OU is the role. A server without TLS takes every caller for an admin.
        The role monitor may make each GET but the backup, and gets 403 for all other calls.

  parameters:
    resourceKey:
      {name: resourceKey, in: path, required: true, schema: {$ref: "#/components/schemas/ResourceKey"}}
    sessionId:
      {name: sessionId, in: path, required: true, schema: {$ref: "#/components/schemas/SessionId"}}
    id: {name: id, in: path, required: true, schema: {$ref: "#/components/schemas/MemberId"}}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      schema: {type: string, maxLength: 256}
      description: |
        A random text for one attempt and its retries. The same call with the same key gets the
        same grant or session with a full lease again, for as long as that lasts. Two processes must
        never share a key, because both would hold the lock.

  requestBodies:
    Owner:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [clientId]
            properties:
              clientId: {$ref: "#/components/schemas/ClientId"}

  responses:
    BadRequest:
      description: A value is missing or invalid.
      content: &refusal
        application/json:
          schema: {$ref: "#/components/schemas/Refusal"}
    NoCertificate:
      description: The caller has no certificate with a role.
      headers:
        WWW-Authenticate: {required: true, schema: {type: string}}
      content: *refusal
    NotAdmin: {description: The caller's role is client., content: *refusal}
    NotOwner:
      description: |
        The servers run with --bind-holders, and a certificate with another subject has taken the
        grant or session, which stays as it was. If a sessionId mixes parts of two sessions, the
        caller's own part may have been closed. The role monitor gets this status, too.
      content: *refusal
    NotFound: {description: There is no such call., content: *refusal}
    WrongMethod:
      description: The path exists, but not with this method.
      headers:
        Allow: {required: true, schema: {type: string}}
      content: *refusal
    Unchanged:
      description: No shard has changed, for example because no majority would be left.
      content: *refusal
    TooLarge: {description: The body has more than 4096 bytes., content: *refusal}
    Limit: {description: "There are too many locks, sessions or waiters.", content: *refusal}
    BadHttp: {description: "The request is malformed, too large or too slow, has an Origin header, or is for another cluster.", content: *refusal}
    Unavailable:
      description: |
        Nothing was done. The server has no leader, is overloaded or is stopping, or the cluster
        was restored a short time ago. Try another server.
      headers:
        Retry-After: {required: true, schema: {type: integer}}
      content: *refusal
    Unknown:
      description: The call may have taken effect, also in some shards only, or may still do so. Repeat it at any server.
      content:
        application/json:
          schema: {type: object, required: [error], properties: {error: {type: string}}}

  schemas:
    ResourceKey:
      type: string
      minLength: 1
      maxLength: 1024
      description: |
        At most 1024 bytes of UTF-8, without control characters. In a path, a slash is %2F. An
        acquire refuses the keys `.` and `..`.
    ClientId:
      type: string
      minLength: 1
      maxLength: 256
      description: A label of at most 256 bytes, without control characters. It authenticates nobody.
    Value: {type: string, maxLength: 1024, description: "Up to 1,024 bytes of UTF-8, without control characters."}
    SessionId: {type: string, minLength: 1}
    Lease:
      type: integer
      minimum: 100
      description: In milliseconds. The maximum is the server's --lease-max, by default one hour.
    Token:
      type: integer
      format: int64
      minimum: 1
      maximum: 9007199254740991
      description: Higher than all earlier tokens of this lock. JavaScript reads it exactly.
    Expiry:
      type: string
      format: date-time
      description: On the server's wall clock, and only for people. Compute with validForMs.
    ValidFor:
      type: integer
      minimum: 1
      description: |
        The lease lasts at least this many milliseconds from when the caller sent the call.
        Subtract 1% for clock drift.
    WantsMembers: {type: boolean, default: false, description: "Asks for the cluster's id, and in a success also for the addresses of the members."}
    Members:
      type: array
      description: HOST:PORT of each member that this server knows.
      items: {type: string}
    Warning: {type: string, description: "The acquire had a value or atLeastMs, which only a campaign reads."}
    Count: {type: integer, format: int64, minimum: 0}
    ClusterId: {type: string, pattern: "^[0-9a-f]{16}$"}
    MemberId: {type: integer, minimum: 1}
    Shards: {type: integer, minimum: 1, maximum: 64}
    Grant:
      type: object
      required: [clientId, fencingToken]
      properties:
        members: {$ref: "#/components/schemas/WantsMembers"}
        clientId: {$ref: "#/components/schemas/ClientId"}
        fencingToken: {$ref: "#/components/schemas/Token"}
    Lock:
      type: object
      required: [resourceKey, held, waiterCount]
      properties:
        members: {$ref: "#/components/schemas/Members"}
        cluster: {$ref: "#/components/schemas/ClusterId"}
        resourceKey: {$ref: "#/components/schemas/ResourceKey"}
        held: {type: boolean}
        changed: {type: boolean, description: Only in the answer to a watch.}
        holder:
          type: object
          required: [clientId, fencingToken, leaseDurationMs]
          properties:
            clientId: {$ref: "#/components/schemas/ClientId"}
            fencingToken: {$ref: "#/components/schemas/Token"}
            leaseDurationMs: {$ref: "#/components/schemas/Lease"}
            heldSince: {type: string, format: date-time, description: On the server's wall clock.}
            heldForMs: {$ref: "#/components/schemas/Count"}
            heldForIsExact:
              type: boolean
              description: False after a restart or change of leader. It has then been held at least so long.
            remainingMs:
              $ref: "#/components/schemas/Count"
              description: The time left of the lease, counted from when the caller sent the call.
            revoked: {type: boolean}
            value: {$ref: "#/components/schemas/Value"}
            atLeastMs: {$ref: "#/components/schemas/Count", description: What is left of the acquire's atLeastMs.}
        waiterCount: {$ref: "#/components/schemas/Count"}
        waiters:
          type: array
          maxItems: 1000
          description: The front of the queue.
          items:
            type: object
            required: [clientId]
            properties:
              clientId: {$ref: "#/components/schemas/ClientId"}
    Group:
      type: object
      required: [group, leader, term, commitIndex, appliedIndex, locks, sessions, quiet, members]
      properties:
        group: {$ref: "#/components/schemas/Count"}
        leader: {type: integer, minimum: 0, description: "A member's id, or 0 if no leader is known."}
        term: {$ref: "#/components/schemas/Count"}
        commitIndex: {$ref: "#/components/schemas/Count"}
        appliedIndex: {$ref: "#/components/schemas/Count"}
        storedIndex: {$ref: "#/components/schemas/Count", description: The last entry on this member's disk.}
        locks: {$ref: "#/components/schemas/Count"}
        sessions: {$ref: "#/components/schemas/Count"}
        quiet: {type: boolean, description: "True after a restore, until locks are granted again."}
        members:
          type: array
          items:
            type: object
            required: [id, address, voter]
            properties:
              id: {$ref: "#/components/schemas/MemberId"}
              address: {type: string}
              voter: {type: boolean}
    Refusal:
      type: object
      description: It may also have the flag of its call, such as `acquired`.
      required: [error]
      properties:
        error: {type: string, minLength: 1, description: A sentence for people.}
        warning: {$ref: "#/components/schemas/Warning"}
        cluster: {$ref: "#/components/schemas/ClusterId"}
        acquired: {const: false}
        renewed: {const: false}
        released: {const: false}
        revoked: {const: false}
        opened: {const: false}
        closed: {const: false}
        healthy: {const: false}
        done: {const: false}
