/** Limits and periods of the membership protocol. */

import { MAX_MEMBERS } from "./charter/rules.ts";

/** Bytes of chain links put into one message, unless a single link is larger. */
export const CHAIN_PIECE_BYTES = 512 * 1024;
/** Links in one message. */
export const MAX_CHAIN_LINKS = 256;
/** The number of join requests kept open, divided equally among the members that may invite. */
export const JOIN_SLOTS = 512;
/** The number of join slots of each member in a large federation. */
export const MIN_JOIN_SLOTS = 16;
/** The maximum number of open requests per ticket. A candidate may retry with corrected data. */
export const MAX_JOINS_PER_TICKET = 4;
/**
 * The maximum number of open expulsions and rule changes per member. A new one replaces the member's oldest.
 */
export const MAX_MOTIONS = 8;
/**
 * The number of open requests when every member of the largest federation fills all its slots. A status
 * message lists all of them.
 */
export const MAX_OPEN_REQUESTS = (MIN_JOIN_SLOTS + MAX_MOTIONS + 2) * MAX_MEMBERS;
/** The hourly limit on a member's new requests, and separately on those from its invitations. */
export const HOURLY_REQUESTS = 256;
/** How far ahead of this member's clock a request may be dated. */
export const REQUEST_CLOCK_TOLERANCE_MS = 7 * 86_400_000;
/** The number of members polled in one gossip period. */
export const GOSSIP_FANOUT = 3;
/** In a large federation, a member with k links compares its state over a new one with probability this / k. */
export const GREETED_LINKS = 4;
/** Period of gossip between members. */
export const GOSSIP_MS = 5_000;
/** The interval at which a candidate resends its request. It learns of its admission only by asking. */
export const CANDIDATE_RETRY_MS = 1_000;
/** After this many retries, a candidate is waiting for people, and asks only once per {@link GOSSIP_MS}. */
export const EAGER_RETRIES = 120;
/** The retries that a candidate omits while the next piece of the chain may be on its way. */
export const RETRIES_PER_PIECE = 10;
/** Approved requests are batched into one version until none has arrived for this long. */
export const GATHER_QUIET_MS = 300;
/** The same wait when more requests are expected. */
export const GATHER_EXPECTING_MS = 1_500;
/** The maximum total wait for a batch. */
export const GATHER_MS = 4_000;
/** How long after issuing a ticket a join request is expected. */
export const INVITED_MS = 15_000;
/** The initial leader timeout while a quorum is linked. */
export const CHARTER_PATIENCE_MS = 30_000;
/** The same timeout when the leader is not linked. */
export const AWAY_LEADER_MS = 5_000;
/** The wall-clock timeout, for members that are not online together. */
export const ABSENCE_MS = 12 * 3_600_000;
/** The tick interval of a pending decision. */
export const DECISION_TICK_MS = 500;
/** How long a leader waits for the decision on the preceding value, which is usually on its way. */
export const PAUSE_MS = 2_000;
/**
 * How far in the future a version may be dated in the first iteration. The tolerance quadruples with each
 * further iteration.
 */
export const CLOCK_TOLERANCE_MS = 10 * 60_000;
