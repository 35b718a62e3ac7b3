/**
 * The state machine that keeps the federation's threshold key in line with the charter. It generates the key
 * once there are enough members, reshares it when the members or threshold change, renews it on schedule, and
 * repairs lost shares. See README.md for the threat model and message flow.
 */
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import type { SecretValues } from "../../crypto/threshold/keyset.ts";
import type { Effects, Machine, RandomBytes } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import { type Charter, type CharterChain, memberOf, requestIdOf } from "../federation/index.ts";
import { GossipPace } from "../gossipPace.ts";
import { CatchUp, type Conflict } from "./catchUp.ts";
import type { KeyTask, KeyTaskResult } from "./combination.ts";
import { type AppliedRequest, requestsNeedingConsent } from "./consent.ts";
import { flawOf, isDealingSigned } from "./dealing.ts";
import { isLater, type KnownEpoch, verifyEpoch } from "./epoch.ts";
import { Making } from "./making.ts";
import type { DealingMessage, EpochMessage, KeyMessage, StatusMessage } from "./messages.ts";
import type { CurrentKey, KeyOutput, Out } from "./outputs.ts";
import { isSamePlan, type KeyPlan, planFor, refreshMs } from "./plan.ts";
import { convictionOf, type Proof } from "./proofs.ts";
import { type Convicted, type EvidencedEpoch, KeyRecords } from "./records.ts";
import { Repairs, type WaitingRepair } from "./repairs.ts";
import { hasMissedNoKey } from "./succession.ts";
import { decodeKeyWriteAhead } from "./writeAhead.ts";

type Step = Effects<KeyMessage, KeyTask, KeyOutput>;

export interface ThresholdKeysInit {
	readonly self: SigningKey;
	readonly chain: CharterChain;
	/** Every public record that this machine has persisted, in order. */
	readonly writeAheads: readonly Uint8Array[];
	/** The latest persisted secrets; undefined initially or after a loss. */
	readonly secrets: Uint8Array | undefined;
	/** Whether this organization has approved a request to change the charter. */
	readonly hasApproved: (requestId: string) => boolean;
	readonly random: RandomBytes;
	/** This machine's wall clock, Unix time in ms. */
	readonly unixMs: () => number;
}

/** The key's status, for display. */
export interface KeyView {
	readonly latest: KnownEpoch | undefined;
	/** The lowest threshold that the latest key is known to have had. Shares of that time still determine it. */
	readonly lowestThreshold: number | undefined;
	/** Holders that are known to have their shares. */
	readonly ready: readonly PeerId[];
	/** The epoch in progress, or a new key that is waiting to hear from earlier members. */
	readonly making: KeyPlan | undefined;
	/** The requests that this member must approve before it deals its share. */
	readonly unapproved: readonly AppliedRequest[];
	readonly convicted: readonly Convicted[];
	/** The Unix time in ms of this member's open renewal request. */
	readonly refreshRequestedMs: number | undefined;
	readonly waitingRepairs: readonly WaitingRepair[];
	readonly conflict: Conflict | undefined;
}

const TICK = "tick";
const BUSY_MS = 250;
const IDLE_MS = 5000;
/** Members often join in quick succession, so wait and generate one epoch for all of them. */
const SETTLE_MS = 3000;
/** After a charter change, an epoch that is nearly decided gets this long to finish. */
const GRACE_MS = 10_000;
/** The maximum number of requested renewals per hour. */
const HOURLY_REFRESHES = 12;
const HOUR_MS = 3_600_000;
const GOSSIP_FANOUT = 3;
/** How often a member asks the others whether they know a key, before it generates a new one. */
const ASK_AGAIN_MS = 1000;

export class ThresholdKeys implements Machine<KeyMessage, KeyTask, KeyTaskResult, KeyOutput> {
	readonly #self: SigningKey;
	readonly #random: RandomBytes;
	readonly #unixMs: () => number;
	readonly #hasApproved: (requestId: string) => boolean;
	#chain: CharterChain;
	readonly #records: KeyRecords;
	#making: Making | undefined;
	/** Whether this member takes part in the epoch in progress without dealing, for lack of an approval. */
	#isWithholding = false;
	readonly #catchUp: CatchUp;
	readonly #repairs: Repairs;
	readonly #pace = new GossipPace();
	readonly #linked = new Set<PeerId>();
	/** The last status of each member. */
	readonly #statuses = new Map<PeerId, Pick<StatusMessage, "latest" | "hasShare">>();
	/** Whether a renewal is due, or another member has begun one. */
	#joinsRenewal = false;
	#askedMs = Number.NEGATIVE_INFINITY;
	#changedMs = Number.NEGATIVE_INFINITY;
	#gossipedMs = Number.NEGATIVE_INFINITY;

	/** @throws AlthingError `keys.corrupt_promise` */
	constructor(init: ThresholdKeysInit) {
		this.#self = init.self;
		this.#random = init.random;
		this.#unixMs = init.unixMs;
		this.#hasApproved = init.hasApproved;
		this.#chain = init.chain;
		const { self, random, secrets, unixMs } = init;
		const writeAheads = init.writeAheads.map(decodeKeyWriteAhead);
		const records = new KeyRecords(self.peer, random, writeAheads, secrets, (certified, sinceMs) =>
			verifyEpoch(this.#chain, certified, sinceMs),
		);
		this.#records = records;
		this.#repairs = new Repairs({ self: self.peer, records, writeAheads, random, unixMs });
		this.#catchUp = new CatchUp({
			self: self.peer,
			chain: () => this.#chain,
			records,
			verifiedDealings: (hash) => this.#making?.verifiedDealings(hash) ?? records.votedDealings(hash),
		});
		const renewal = planFor(this.#chain.head, records.latest, true);
		this.#joinsRenewal = renewal !== undefined && records.hasDealt(renewal);
	}

	/** This node's view of the key, or undefined if there is no key yet. */
	get current(): CurrentKey | undefined {
		return this.#records.current;
	}

	get view(): KeyView {
		const { latest, lowestThreshold, convicted, request } = this.#records;
		return {
			latest,
			lowestThreshold,
			ready: latest?.keyset.holders.filter((peer) => this.#isReady(peer)) ?? [],
			making: this.#making?.plan ?? this.#dueNewKey(),
			unapproved: this.#unapproved(this.#planned()),
			convicted,
			refreshRequestedMs: request.sinceMs,
			waitingRepairs: this.#repairs.waiting.filter(({ peer }) => this.#isMember(peer)),
			conflict: this.#catchUp.conflict,
		};
	}

	start(nowMs: number): Step {
		return this.#step((out) => {
			this.#changedMs = nowMs;
			// The node may have crashed after storing an epoch but before storing its share.
			const { latest } = this.#records;
			if (latest !== undefined && this.current?.share === undefined)
				this.#takeShare(latest, this.#records.shareFromVotes(latest), out);
			out.timer(TICK, BUSY_MS);
		});
	}

	/** Handles a peer connecting or disconnecting. */
	linked(peer: PeerId, isUp: boolean): Step {
		return this.#step((out) => {
			if (!isUp) {
				this.#linked.delete(peer);
				// A report of "no key" may be stale by the time it is needed.
				if (!this.#isReady(peer)) this.#statuses.delete(peer);
				return;
			}
			this.#linked.add(peer);
			if (!this.#isMember(peer)) return;
			// A starting node links before this machine listens, and so misses the others' greetings.
			out.send(peer, { ...this.#status(), ...(!this.#statuses.has(peer) && { asks: true }) });
			this.#making?.greet(peer, out);
		});
	}

	/** Handles a new charter version. */
	charterChanged(chain: CharterChain, nowMs: number): Step {
		return this.#step((out) => {
			this.#chain = chain;
			this.#changedMs = nowMs;
			out.timer(TICK, BUSY_MS);
		});
	}

	receive(from: PeerId, message: KeyMessage, nowMs: number): Step {
		return this.#step((out) => {
			if (this.#isMember(from)) this.#receive(from, message, out, nowMs);
		});
	}

	expired(timerId: string, nowMs: number): Step {
		return this.#step((out) => {
			if (timerId === TICK) this.#tick(out, nowMs);
		});
	}

	completed(workId: string, result: KeyTaskResult | Error): Step {
		return this.#step((out) => {
			this.#making?.completed(workId, result, out);
			this.#adopt(this.#catchUp.completed(workId, result), out);
		});
	}

	/**
	 * Requests a renewal of all shares. The request is persisted with this step, and stays open until it is
	 * fulfilled.
	 * @throws AlthingError `keys.none` | `keys.no_share`
	 */
	refresh(nowMs: number): Step {
		if (this.#requireKey().share === undefined) {
			throw new AlthingError(
				"keys.no_share",
				"this node currently has no share of the key; ask another member to run `althing keys refresh`, or first recover the share with `althing keys recover`",
			);
		}
		return this.#step((out) => {
			this.#records.request.make(this.#unixMs(), out);
			this.#plan(out, nowMs);
		});
	}

	/**
	 * Lets this member help to repair a holder's share of the latest epoch.
	 * @throws AlthingError `keys.no_repair`
	 */
	approveRepair(holder: PeerId): Step {
		return this.#step((out) => this.#repairs.approve(holder, out));
	}

	/**
	 * Immediately asks the other holders to repair this node's share, if it is missing.
	 * @throws AlthingError `keys.none`
	 */
	recover(nowMs: number): Step {
		this.#requireKey();
		return this.#step((out) => {
			this.#repairs.endOwn();
			this.#repair(out, nowMs);
			out.timer(TICK, BUSY_MS);
		});
	}

	// --- internals ------------------------------------------------------------------------

	#requireKey(): CurrentKey {
		if (this.current !== undefined) return this.current;
		throw new AlthingError(
			"keys.none",
			`this federation has no key yet; it is generated once there are ${this.#chain.head.rules.minimumCohort} members and enough of them are connected`,
		);
	}

	#step(work: (out: Out) => void): Step {
		const out: Out = new EffectCollector();
		work(out);
		this.#conclude(out);
		return out.effects();
	}

	#receive(from: PeerId, message: KeyMessage, out: Out, nowMs: number): void {
		switch (message.kind) {
			case "status":
				this.#onStatus(from, message, out, nowMs);
				return;
			case "dealing":
				this.#joinIn(from, message, out, nowMs);
				this.#making?.receiveDealing(from, message, out);
				return;
			case "proof":
				this.#onProof(message.proof, out);
				return;
			case "decision": {
				const { plan } = this.#making ?? {};
				if (plan?.charterVersion === message.charterVersion && plan.epoch === message.epoch)
					this.#making?.receiveDecision(from, message.message, message.record, out);
				return;
			}
			case "epoch":
				this.#adopt(this.#catchUp.receive(from, message, out), out);
				return;
			default: {
				const share = this.#repairs.receive(from, message, out, nowMs);
				if (share !== undefined) this.#takeShare(this.#records.latest as KnownEpoch, share, out);
			}
		}
	}

	#onStatus(from: PeerId, { latest, hasShare, held, asks }: StatusMessage, out: Out, nowMs: number): void {
		const own = this.#records.latest;
		this.#statuses.set(from, { latest, hasShare });
		const isAhead = latest !== null && isLater(latest, own?.keyset);
		if (isAhead || asks) out.send(from, this.#status());
		if (!isAhead && own !== undefined) {
			// Also send it to a member that has a different epoch with the same number, because two certificates
			// prove a conflict.
			if (latest === null || !equalBytes(latest.hash, own.hash)) this.#catchUp.show(from, out, nowMs);
			else if (own.keyset.holders.includes(from)) this.#repairs.hear(from, hasShare, out);
		}
		if (held !== undefined && this.#making?.dealings.isAbout(held.plan))
			this.#making.dealings.receiveReport(from, held.dealings, out, nowMs);
	}

	/**
	 * Joins an epoch that another member has started, because it saw a charter change first or wants a renewal.
	 */
	#joinIn(from: PeerId, { dealing }: DealingMessage, out: Out, nowMs: number): void {
		const { plan } = dealing;
		if (this.#making !== undefined && (this.#making.isUnderWay || isSamePlan(plan, this.#making.plan)))
			return;
		const { latest } = this.#records;
		const planned = this.#planned();
		const expected = planned ?? planFor(this.#chain.head, latest, true);
		if (expected === undefined || !isSamePlan(expected, plan)) return;
		if (planned === undefined) {
			const { federationId } = this.#chain;
			// A renewal deals to every identity, so starting one requires proof of a current share. An identity key
			// is not enough.
			const isValid =
				this.#mayRefresh() &&
				from === dealing.dealer &&
				isDealingSigned(federationId, dealing) &&
				flawOf(federationId, dealing, undefined, latest?.keyset) === undefined;
			if (!isValid) return;
			this.#joinsRenewal = true;
		}
		this.#make(plan, out, nowMs);
	}

	#planned(): KeyPlan | undefined {
		const { latest, request } = this.#records;
		// Without a share a member cannot deal, and so cannot start the renewal that it asked for.
		const requests = request.sinceMs !== undefined && this.current?.share !== undefined;
		return planFor(this.#chain.head, latest, requests || this.#joinsRenewal);
	}

	#unapproved(plan: KeyPlan | undefined): AppliedRequest[] {
		const { latest } = this.#records;
		if (plan === undefined || latest?.keyset.holders.includes(this.#self.peer) !== true) return [];
		return requestsNeedingConsent(this.#chain, latest, plan).filter(
			({ request }) => !this.#hasApproved(requestIdOf(request)),
		);
	}

	#dueNewKey(): KeyPlan | undefined {
		const plan = this.#planned();
		return plan?.passesOn === false ? plan : undefined;
	}

	#mayRefresh(): boolean {
		const since = this.#unixMs() - HOUR_MS;
		return this.#records.epochsSince(since) < HOURLY_REFRESHES;
	}

	#onProof(proof: Proof, out: Out): void {
		const { plan } = proof.kind === "two_dealings" ? proof.dealings[0] : proof.dealing;
		// Ignore proofs about other epochs, which keeps the journal small.
		if (this.#making === undefined || !isSamePlan(plan, this.#making.plan)) return;
		const keysetOf = (hash: Uint8Array) => this.#records.epoch(hash)?.keyset;
		const conviction = convictionOf(this.#chain.federationId, proof, keysetOf);
		if (conviction !== undefined && this.#making.dealings.exclude(conviction.peer))
			this.#records.convict(proof, conviction, out);
	}

	#tick(out: Out, nowMs: number): void {
		const latest = this.#records.latest;
		if (latest !== undefined && this.#unixMs() - latest.sinceMs >= refreshMs(this.#chain.head))
			this.#joinsRenewal ||= this.current?.share !== undefined;
		this.#plan(out, nowMs);
		const making = this.#making;
		if (making !== undefined) {
			if (this.#isWithholding && this.#unapproved(making.plan).length === 0) this.#deal(making, out, nowMs);
			const informed = making.tick(out, nowMs);
			out.sendAll(informed, this.#status());
			if (making.lacksContent) out.sendAll(this.#draw(), this.#status());
		} else if (nowMs - this.#gossipedMs >= IDLE_MS) {
			this.#gossipedMs = nowMs;
			out.sendAll(
				this.#pace.turn(() => this.#draw(), this.#settledEpoch()),
				this.#status(),
			);
		}
		this.#repair(out, nowMs);
		const isBusy =
			this.#planned() !== undefined ||
			making !== undefined ||
			this.#repairs.isBusy ||
			this.#isSettling(nowMs);
		out.timer(TICK, isBusy ? BUSY_MS : IDLE_MS);
	}

	/** The key's epoch, once this node and all linked members are known to have their shares of it. */
	#settledEpoch(): number | undefined {
		const { keyset, share } = this.current ?? {};
		const lacks = this.#chain.head.members.some(({ peer }) => this.#linked.has(peer) && !this.#isReady(peer));
		return share === undefined || lacks ? undefined : keyset?.epoch;
	}

	#isSettling(nowMs: number): boolean {
		return nowMs < this.#changedMs + SETTLE_MS;
	}

	/** Starts the epoch that the charter requires, and abandons an outdated one. */
	#plan(out: Out, nowMs: number): void {
		const making = this.#making;
		const plan = this.#planned();
		if (making !== undefined) {
			if (plan !== undefined && isSamePlan(plan, making.plan)) return;
			if (making.isUnderWay && nowMs < this.#changedMs + GRACE_MS) return;
			this.#endMaking();
		}
		if (plan !== undefined && !this.#isSettling(nowMs)) this.#make(plan, out, nowMs);
	}

	#make(plan: KeyPlan, out: Out, nowMs: number): void {
		if (!plan.passesOn && !this.#mayMakeNewKey(out, nowMs)) return;
		this.#endMaking();
		this.#making = new Making({
			self: this.#self,
			federationId: this.#chain.federationId,
			charter: this.#chain.at(plan.charterVersion) as Charter,
			plan,
			previous: plan.passesOn ? this.#records.latest?.keyset : undefined,
			records: this.#records,
			withheld: () => this.#repairs.withheld,
			isLinked: (peer) => this.#linked.has(peer),
		});
		this.#deal(this.#making, out, nowMs);
		out.timer(TICK, BUSY_MS);
	}

	#deal(making: Making, out: Out, nowMs: number): void {
		this.#isWithholding = this.#unapproved(making.plan).length > 0;
		making.start(this.#isWithholding ? undefined : this.current?.share?.values, out, nowMs);
	}

	/**
	 * Whether it is certain that the new key was not already generated without this member. If not, asks the
	 * others.
	 */
	#mayMakeNewKey(out: Out, nowMs: number): boolean {
		const { latest } = this.#records;
		const knowsNoLater = (peer: PeerId) => {
			const known = this.#statuses.get(peer)?.latest;
			return (
				peer === this.#self.peer || known === null || (known !== undefined && !isLater(known, latest?.keyset))
			);
		};
		if (hasMissedNoKey(this.#chain, latest, knowsNoLater)) return true;
		if (nowMs - this.#askedMs >= ASK_AGAIN_MS) {
			this.#askedMs = nowMs;
			const unheard = this.#linkedMembers().filter((peer) => !knowsNoLater(peer));
			out.sendAll(unheard, { ...this.#status(), asks: true });
		}
		return false;
	}

	/** Adopts the epoch that this member helped to create, once it is decided and verified. */
	#conclude(out: Out): void {
		const certified = this.#making?.outcome;
		if (certified === undefined) return;
		const { previous } = certified.record.plan;
		const before = previous === null ? undefined : this.#records.epoch(previous)?.certified;
		// Run the same checks as for any other epoch. The dealings are already known to be verified.
		const message: EpochMessage = { kind: "epoch", certified, previous: before, dealings: [] };
		this.#adopt(this.#catchUp.receive(this.#self.peer, message, out), out);
	}

	#adopt(verified: EvidencedEpoch | undefined, out: Out): void {
		if (verified === undefined) return;
		const epoch = { ...verified.epoch, sinceMs: this.#unixMs() };
		const { record } = epoch.certified;
		const making = this.#making;
		const isMade = making !== undefined && isSamePlan(record.plan, making.plan);
		const share = isMade ? making.shareOf(record) : this.#records.shareFromVotes(epoch);
		// A request is sent with the requester's values, so a member that lacks a dealer's values may have missed
		// one.
		const isRoutine =
			isMade && share !== undefined && !making.isRequested && this.#records.request.sinceMs === undefined;
		const isNewHolder = this.#records.latest?.keyset.holders.includes(this.#self.peer) !== true;
		const inherited = isMade && isNewHolder ? making.dealings.withheldBy(record) : undefined;
		this.#records.adopt({ ...verified, epoch }, out);
		this.#catchUp.adopted(epoch);
		const awaited = epoch.keyset.holders.filter((peer) => peer !== this.#self.peer && !this.#isReady(peer));
		this.#repairs.begin({ epoch, awaited, isRoutine, inherited }, out);
		this.#joinsRenewal = false;
		this.#endMaking();
		if (share === undefined) out.output({ kind: "key", key: this.current as CurrentKey });
		this.#takeShare(epoch, share, out);
		out.sendAll(this.#draw(), this.#status());
		out.timer(TICK, BUSY_MS);
	}

	#endMaking(): void {
		this.#making?.dealings.erase();
		this.#making = undefined;
	}

	#takeShare(epoch: KnownEpoch, values: SecretValues | undefined, out: Out): void {
		if (values === undefined) {
			this.#records.dropShare(out);
			return;
		}
		this.#records.takeShare(epoch, values, out);
		this.#repairs.endOwn();
		out.output({ kind: "key", key: this.current as CurrentKey });
		out.sendAll(
			epoch.keyset.holders.filter((peer) => this.#linked.has(peer)),
			this.#status(),
		);
	}

	#repair(out: Out, nowMs: number): void {
		out.sendAll(this.#repairs.tick(this.#linkedMembers(), out, nowMs), this.#status());
	}

	#isMember(peer: PeerId): boolean {
		return memberOf(this.#chain.head, peer) !== undefined;
	}

	#linkedMembers(): PeerId[] {
		return this.#chain.head.members.map(({ peer }) => peer).filter((peer) => this.#linked.has(peer));
	}

	/** Whether a member is known to have its share of the latest epoch. */
	#isReady(peer: PeerId): boolean {
		if (peer === this.#self.peer) return this.current?.share !== undefined;
		const { latest, hasShare } = this.#statuses.get(peer) ?? {};
		const own = this.#records.latest;
		return hasShare === true && latest != null && own !== undefined && equalBytes(latest.hash, own.hash);
	}

	#status(): StatusMessage {
		const { latest } = this.#records;
		const { charterVersion, epoch } = latest?.keyset ?? { charterVersion: 0, epoch: 0 };
		return {
			kind: "status",
			latest: latest === undefined ? null : { charterVersion, epoch, hash: latest.hash },
			hasShare: this.current?.share !== undefined,
			held: this.#making?.dealings.report(),
		};
	}

	/** Returns a few randomly chosen connected members. */
	#draw(): PeerId[] {
		return this.#chain.head.members
			.map(({ peer }) => ({ peer, order: toHex(this.#random(8)) }))
			.filter(({ peer }) => this.#linked.has(peer))
			.sort((a, b) => (a.order < b.order ? -1 : 1))
			.slice(0, GOSSIP_FANOUT)
			.map(({ peer }) => peer);
	}
}
