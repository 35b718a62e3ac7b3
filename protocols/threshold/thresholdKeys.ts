/**
 * The machine that keeps the federation's threshold key as its charter wants it: made when there are enough members,
 * passed on when they or the threshold change, renewed in time, and repaired where a holder lost its share. README.md
 * has the threat model and the message diagram.
 */
import { toHex } from "../../crypto/encoding.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId, SigningKey } from "../../crypto/identity.ts";
import type { Commitments, SecretValues } from "../../crypto/threshold/keyset.ts";
import type { Effects, Machine, RandomBytes } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import { type Charter, type CharterChain, memberOf } from "../federation/index.ts";
import { GossipPace } from "../gossipPace.ts";
import { type CertifiedEpoch, indexOf, isLater, type KnownEpoch, verifyEpoch } from "./epoch.ts";
import { type KeyTask, Making, type Out } from "./making.ts";
import type { KeyMessage, StatusMessage } from "./messages.ts";
import type { CurrentKey, KeyOutput } from "./outputs.ts";
import { isSamePlan, type KeyPlan, planFor, refreshMs } from "./plan.ts";
import { convictionOf, type Proof } from "./proofs.ts";
import { type Convicted, KeyRecords } from "./records.ts";
import { RepairHelp } from "./repairHelp.ts";
import { ShareRepair } from "./shareRepair.ts";

type Step = Effects<KeyMessage, KeyTask, KeyOutput>;

export interface ThresholdKeysInit {
	readonly self: SigningKey;
	readonly chain: CharterChain;
	/** Every public record that this machine ever asked to persist, in order. */
	readonly promises: readonly Uint8Array[];
	/** The last secrets that it asked to persist; undefined at first, and when they were lost. */
	readonly secrets: Uint8Array | undefined;
	readonly random: RandomBytes;
	/** This machine's wall clock, Unix time in ms. */
	readonly unixMs: () => number;
}

/** What people are shown of the key. */
export interface KeyView {
	readonly latest: KnownEpoch | undefined;
	/** Holders that are known to have their shares. */
	readonly ready: readonly PeerId[];
	/** What is being made. */
	readonly making: KeyPlan | undefined;
	readonly convicted: readonly Convicted[];
}

const TICK = "tick";
const BUSY_MS = 250;
const IDLE_MS = 5000;
/** Members often come one after the other: one key for all of them is enough. */
const SETTLE_MS = 3000;
/** An epoch that is nearly decided is better ended than begun anew when the charter changes. */
const GRACE_MS = 10_000;
/** Times that members renew their shares in an hour because one of them asks. */
const HOURLY_REFRESHES = 12;
const HOUR_MS = 3_600_000;
const GOSSIP_FANOUT = 3;

export class ThresholdKeys implements Machine<KeyMessage, KeyTask, Commitments, KeyOutput> {
	readonly #self: SigningKey;
	readonly #random: RandomBytes;
	readonly #unixMs: () => number;
	#chain: CharterChain;
	readonly #records: KeyRecords;
	#making: Making | undefined;
	#repair: ShareRepair | undefined;
	readonly #help: RepairHelp;
	readonly #pace = new GossipPace();
	readonly #linked = new Set<PeerId>();
	/** Other holders of the latest epoch that have their shares. */
	readonly #ready = new Set<PeerId>();
	#wantsRefresh = false;
	#changedMs = Number.NEGATIVE_INFINITY;
	#gossipedMs = Number.NEGATIVE_INFINITY;

	/** @throws AlthingError `keys.corrupt_promise` */
	constructor(init: ThresholdKeysInit) {
		this.#self = init.self;
		this.#random = init.random;
		this.#unixMs = init.unixMs;
		this.#chain = init.chain;
		this.#help = new RepairHelp(init.self.peer);
		this.#records = new KeyRecords(
			init.self.peer,
			init.random,
			init.promises,
			init.secrets,
			(certified, sinceMs) => this.#verified(certified, sinceMs),
		);
	}

	/** The key as this node has it; undefined as long as there is none. */
	get current(): CurrentKey | undefined {
		return this.#records.current;
	}

	get view(): KeyView {
		const own = this.current?.share === undefined ? [] : [this.#self.peer];
		return {
			latest: this.#records.latest,
			ready: [...own, ...this.#ready],
			making: this.#making?.plan,
			convicted: this.#records.convicted,
		};
	}

	start(nowMs: number): Step {
		return this.#step((out) => {
			this.#changedMs = nowMs;
			// A crash may have come between an epoch and this node's share of it.
			const { latest } = this.#records;
			if (latest !== undefined && this.current?.share === undefined)
				this.#takeShare(latest, this.#records.shareFromVotes(latest), out);
			out.timer(TICK, BUSY_MS);
		});
	}

	/** A link to a peer is up, so that it can be talked to, or gone. */
	linked(peer: PeerId, isUp: boolean): Step {
		return this.#step((out) => {
			if (!isUp) {
				this.#linked.delete(peer);
				return;
			}
			this.#linked.add(peer);
			if (memberOf(this.#chain.head, peer) === undefined) return;
			out.send(peer, this.#status());
			this.#making?.greet(peer, out);
		});
	}

	/** The charter has another version. */
	charterChanged(chain: CharterChain, nowMs: number): Step {
		return this.#step((out) => {
			this.#chain = chain;
			this.#changedMs = nowMs;
			out.timer(TICK, BUSY_MS);
		});
	}

	receive(from: PeerId, message: KeyMessage, nowMs: number): Step {
		return this.#step((out) => {
			if (memberOf(this.#chain.head, from) !== undefined) this.#receive(from, message, out, nowMs);
		});
	}

	expired(timerId: string, nowMs: number): Step {
		return this.#step((out) => {
			if (timerId === TICK) this.#tick(out, nowMs);
		});
	}

	completed(workId: string, result: Commitments | Error): Step {
		return this.#step((out) => {
			if (!(result instanceof Error)) this.#making?.combined(workId, result, out);
		});
	}

	/**
	 * Has all shares renewed, so that whatever was stolen of the old ones is of no use.
	 * @throws AlthingError `keys.none` | `keys.no_share`
	 */
	refresh(nowMs: number): Step {
		if (this.#requireKey().share === undefined) {
			throw new AlthingError(
				"keys.no_share",
				"this node has no share of the key at present; `althing keys recover` gets it back, then it can ask for new ones",
			);
		}
		return this.#step((out) => {
			this.#wantsRefresh = true;
			this.#plan(out, nowMs);
		});
	}

	/**
	 * Asks the other holders for this node's share, if it lacks it, at once.
	 * @throws AlthingError `keys.none`
	 */
	recover(nowMs: number): Step {
		this.#requireKey();
		return this.#step((out) => {
			this.#repair = undefined;
			this.#repairShare(out, nowMs);
		});
	}

	// --- internals ------------------------------------------------------------------------

	#requireKey(): CurrentKey {
		if (this.current !== undefined) return this.current;
		throw new AlthingError(
			"keys.none",
			`this federation has no key yet: it is made when ${this.#chain.head.rules.minimumCohort} members are there and enough of them are connected`,
		);
	}

	#step(work: (out: Out) => void): Step {
		const out: Out = new EffectCollector();
		work(out);
		const outcome = this.#making?.outcome;
		if (outcome !== undefined) this.#learn(outcome, out);
		return out.effects();
	}

	#receive(from: PeerId, message: KeyMessage, out: Out, nowMs: number): void {
		switch (message.kind) {
			case "status":
				this.#onStatus(from, message, out, nowMs);
				return;
			case "dealing": {
				const { plan } = message.dealing;
				if (this.#making === undefined || !isSamePlan(plan, this.#making.plan))
					this.#joinIn(plan, out, nowMs);
				this.#making?.receiveDealing(from, message.dealing, message.values, out);
				return;
			}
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
				if (this.#chain.at(message.certified.record.plan.charterVersion) === undefined) return;
				if (!this.#learn(message.certified, out)) {
					const fault = `${from} showed a key that the members did not decide on.`;
					out.fault({ peer: from, code: "keys.bad_epoch", message: fault, proof: false });
				}
				return;
			case "repair":
				if (this.#records.latest !== undefined)
					this.#help.receiveRepair(
						from,
						message.repair,
						this.#records.latest,
						this.current?.share?.values,
						out,
						nowMs,
					);
				return;
			case "piece":
				if (this.#records.latest !== undefined)
					this.#help.receivePiece(from, message, this.#records.latest, out, nowMs);
				return;
			case "pieces": {
				const share = this.#repair?.receive(from, message, out);
				if (this.#records.latest !== undefined && share !== undefined)
					this.#takeShare(this.#records.latest, share, out);
				return;
			}
			case "missing":
				this.#repair?.hear(from, message);
				return;
		}
	}

	#onStatus(from: PeerId, { latest, hasShare, held }: StatusMessage, out: Out, nowMs: number): void {
		const own = this.#records.latest?.keyset;
		if (latest !== null && isLater(latest, own)) out.send(from, this.#status());
		else if (own !== undefined && isLater(own, latest ?? undefined))
			out.send(from, { kind: "epoch", certified: (this.#records.latest as KnownEpoch).certified });
		else if (hasShare && own !== undefined) this.#ready.add(from);
		else this.#ready.delete(from);
		if (held !== undefined && this.#making?.dealings.isAbout(held.plan))
			this.#making.dealings.receiveReport(from, held.dealings, out, nowMs);
	}

	/** Somebody deals already: it may have seen the charter change earlier, or want new shares for all. */
	#joinIn(plan: KeyPlan, out: Out, nowMs: number): void {
		if (this.#making?.isUnderWay) return;
		const planned = planFor(this.#chain.head, this.#records.latest, this.#wantsRefresh);
		if (planned === undefined) {
			const refresh = planFor(this.#chain.head, this.#records.latest, true);
			if (refresh === undefined || !isSamePlan(refresh, plan) || !this.#mayRefresh()) return;
			this.#wantsRefresh = true;
		} else if (!isSamePlan(planned, plan)) return;
		this.#make(plan, out, nowMs);
	}

	#mayRefresh(): boolean {
		const since = this.#unixMs() - HOUR_MS;
		return this.#records.epochsSince(since) < HOURLY_REFRESHES;
	}

	#onProof(proof: Proof, out: Out): void {
		const { plan } = proof.kind === "two_dealings" ? proof.dealings[0] : proof.dealing;
		// Of other epochs nobody needs to know any more, and the journal stays small.
		if (this.#making === undefined || !isSamePlan(plan, this.#making.plan)) return;
		const keysetOf = (hash: Uint8Array) => this.#records.epoch(hash)?.keyset;
		const conviction = convictionOf(this.#chain.federationId, proof, keysetOf);
		if (conviction !== undefined && this.#making.dealings.exclude(conviction.peer))
			this.#records.convict(proof, conviction, out);
	}

	#tick(out: Out, nowMs: number): void {
		const latest = this.#records.latest;
		if (latest !== undefined && this.#unixMs() - latest.sinceMs >= refreshMs(this.#chain.head))
			this.#wantsRefresh ||= this.current?.share !== undefined;
		this.#plan(out, nowMs);
		const making = this.#making;
		if (making !== undefined) {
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
		if (latest !== undefined) this.#help.tick(latest, out, nowMs);
		this.#repairShare(out, nowMs);
		const isBusy =
			making !== undefined || this.#repair !== undefined || this.#help.isOpen || this.#isSettling(nowMs);
		out.timer(TICK, isBusy ? BUSY_MS : IDLE_MS);
	}

	/** The key's epoch, once this node and all linked members are known to have their shares of it. */
	#settledEpoch(): number | undefined {
		const { keyset, share } = this.current ?? {};
		const lacks = this.#chain.head.members.some(
			({ peer }) => this.#linked.has(peer) && !this.#ready.has(peer),
		);
		return share === undefined || lacks ? undefined : keyset?.epoch;
	}

	#isSettling(nowMs: number): boolean {
		return nowMs < this.#changedMs + SETTLE_MS;
	}

	/** Begins what the charter wants now, and gives up what it does not want any more. */
	#plan(out: Out, nowMs: number): void {
		const making = this.#making;
		const plan = planFor(this.#chain.head, this.#records.latest, this.#wantsRefresh);
		if (making !== undefined) {
			if (plan !== undefined && isSamePlan(plan, making.plan)) return;
			if (making.isUnderWay && nowMs < this.#changedMs + GRACE_MS) return;
			this.#endMaking();
		}
		if (plan !== undefined && !this.#isSettling(nowMs)) this.#make(plan, out, nowMs);
	}

	#make(plan: KeyPlan, out: Out, nowMs: number): void {
		this.#endMaking();
		this.#making = new Making({
			self: this.#self,
			federationId: this.#chain.federationId,
			charter: this.#chain.at(plan.charterVersion) as Charter,
			plan,
			previous: plan.passesOn ? this.#records.latest?.keyset : undefined,
			share: this.current?.share?.values,
			records: this.#records,
			isLinked: (peer) => this.#linked.has(peer),
		});
		// The seed is safe before anybody sees what was made with it.
		this.#records.saveSecrets(out);
		this.#making.start(out, nowMs);
		out.timer(TICK, BUSY_MS);
	}

	#verified(certified: CertifiedEpoch, sinceMs: number): KnownEpoch | undefined {
		const charter = this.#chain.at(certified.record.plan.charterVersion);
		return charter && verifyEpoch(this.#chain.federationId, charter, certified, sinceMs);
	}

	/** Goes over to a later epoch. @returns false for one that was not decided */
	#learn(certified: CertifiedEpoch, out: Out): boolean {
		if (!isLater(certified.record.plan, this.#records.latest?.keyset)) {
			if (this.#making?.outcome !== undefined) this.#endMaking();
			return true;
		}
		const epoch = this.#verified(certified, this.#unixMs());
		if (epoch === undefined) return false;
		const { record } = certified;
		const making = this.#making;
		const isMade = making !== undefined && isSamePlan(record.plan, making.plan);
		const share = isMade ? making.shareOf(record) : this.#records.shareFromVotes(epoch);
		this.#records.adopt(epoch, out);
		this.#ready.clear();
		this.#help.clear();
		this.#repair = undefined;
		this.#wantsRefresh = false;
		this.#endMaking();
		if (share === undefined) out.output({ kind: "key", key: this.current as CurrentKey });
		this.#takeShare(epoch, share, out);
		out.sendAll(this.#draw(), this.#status());
		out.timer(TICK, BUSY_MS);
		return true;
	}

	#endMaking(): void {
		this.#making?.dealings.erase();
		this.#making = undefined;
	}

	#takeShare(epoch: KnownEpoch, values: SecretValues | undefined, out: Out): void {
		if (values === undefined) return;
		this.#records.takeShare(epoch, values, out);
		this.#repair = undefined;
		out.output({ kind: "key", key: this.current as CurrentKey });
		out.sendAll(
			epoch.keyset.holders.filter((peer) => this.#linked.has(peer)),
			this.#status(),
		);
	}

	#repairShare(out: Out, nowMs: number): void {
		const latest = this.#records.latest;
		const isMissing = latest !== undefined && this.current?.share === undefined;
		if (!isMissing || indexOf(latest.keyset, this.#self.peer) === 0) {
			this.#repair = undefined;
			return;
		}
		if (this.#repair?.isOf(latest) !== true)
			this.#repair = new ShareRepair(latest, this.#self.peer, this.#random);
		const ready = [...this.#ready].filter((peer) => this.#linked.has(peer));
		this.#repair.tick(ready, out, nowMs);
	}

	#status(): KeyMessage {
		const { keyset, share } = this.current ?? {};
		return {
			kind: "status",
			latest: keyset === undefined ? null : { charterVersion: keyset.charterVersion, epoch: keyset.epoch },
			hasShare: share !== undefined,
			held: this.#making?.dealings.report(),
		};
	}

	/** A few linked members, others each time. */
	#draw(): PeerId[] {
		return this.#chain.head.members
			.map(({ peer }) => ({ peer, order: toHex(this.#random(8)) }))
			.filter(({ peer }) => this.#linked.has(peer))
			.sort((a, b) => (a.order < b.order ? -1 : 1))
			.slice(0, GOSSIP_FANOUT)
			.map(({ peer }) => peer);
	}
}
