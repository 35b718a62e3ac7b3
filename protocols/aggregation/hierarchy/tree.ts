/**
 * A member's role in the cohort tree: attests to its cohort's sum and verifies the path to a root. The
 * speaker (cohortRelay.ts) and the combiner (combiner.ts) only collect and relay. rootSum.ts appoints both
 * and decides on the root.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { packedSize, unpackRing } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import type { SignedStatement, Slot } from "../../decision/index.ts";
import { EffectCollector } from "../../effects.ts";
import { encodeMembers, OWN_COMPUTATIONS, type PublicComputations } from "../index.ts";
import type { AssignedCohort } from "../sum/treeProtocol.ts";
import { attest } from "./attestations.ts";
import { cohortIn, dealingHash } from "./cohortAssignment.ts";
import { CohortRelay } from "./cohortRelay.ts";
import { additionsHashOf, sumHashOf, treeFlaw } from "./combination.ts";
import { Combiner } from "./combiner.ts";
import { Convictions } from "./convictions.ts";
import type { TreeMessage, TreeMessageOf } from "./messages.ts";
import {
	type CohortStatement,
	certifiedBy,
	cohortSlot,
	cohortValue,
	isMajority,
	rootSlot,
	rootValue,
	survivorsOf,
} from "./statements.ts";
import type { TreeCollector, TreeConfig, TreeEffects } from "./treeConfig.ts";

/** The sum over all included cohorts. */
export interface RootSum {
	readonly sum: Uint32Array;
	/** The survivors of all included cohorts, sorted. */
	readonly survivors: readonly PeerId[];
	readonly included: readonly CohortStatement[];
}

interface Own {
	readonly statement: CohortStatement;
	readonly packed: Uint8Array;
	readonly value: Uint8Array;
}

interface Root {
	readonly packed: Uint8Array;
	readonly value: Uint8Array;
	readonly included: readonly CohortStatement[];
}

type Vote = TreeMessageOf<"cohortVote" | "rootVote">;

const REPEAT_TIMER = "repeat";
/** The initial retransmission delay, which doubles on each attempt. */
const REPEAT_MS = 3000;
const MAX_REPEAT_MS = 24_000;
/** The number of distinct roots that one peer can make this node check. */
const MAX_ROOTS_OF_ONE = 8;

export class TreeMember {
	readonly convictions: Convictions;
	readonly #config: TreeConfig;
	readonly #cohort: AssignedCohort;
	readonly #dealing: Uint8Array;
	readonly #relay: CohortRelay;
	readonly #combination: Combiner;
	/**
	 * Everyone that this member has named as its cohort's speaker. None is dropped: members that got the sum at
	 * different times name different ones, and a quorum's votes must reach the same.
	 */
	readonly #speakers: Set<PeerId>;
	#combiner: PeerId;
	#own: Own | undefined;
	readonly #roots = new Map<string, Root>();
	readonly #shown = new Map<PeerId, number>();
	/** The hex values of fully attested roots. */
	readonly #attested = new Set<string>();
	/**
	 * This node's attestation to the cohort's sum and its latest vote. Both are retransmitted until there is
	 * progress.
	 */
	#sumVote: SignedStatement | undefined;
	#vote: Vote | undefined;
	/** The hex value of the root that {@link #vote} attests to. */
	#votedRoot: string | undefined;
	#repeatMs = REPEAT_MS;

	/** @throws AlthingError `hierarchy.not_dealt` */
	constructor(config: TreeConfig, speaker: PeerId, combiner: PeerId) {
		this.#config = config;
		this.#cohort = cohortIn(config.cohorts, config.self.peer);
		this.#dealing = dealingHash(config.cohorts);
		this.#relay = new CohortRelay(config, this.#cohort, config.self.peer);
		this.#combination = new Combiner(config, this.#dealing);
		this.convictions = new Convictions(config);
		this.#speakers = new Set([speaker]);
		this.#combiner = combiner;
	}

	/** Returns a root whose path this member has verified. */
	rootOf(value: Uint8Array): RootSum | undefined {
		const root = this.#roots.get(toHex(value));
		if (root === undefined) return undefined;
		const { cohorts, length, modulusBits } = this.#config;
		const { packed, included } = root;
		const survivors = included.flatMap((statement) => survivorsOf(cohorts, statement) ?? []).sort();
		return { sum: unpackRing(packed, modulusBits, length), survivors, included };
	}

	/** Stops retransmissions once the round has its root. */
	end(): void {
		this.#vote = undefined;
	}

	/** Whether a root is fully attested and this member holds its vector. */
	accepts(value: Uint8Array): boolean {
		return this.#attested.has(toHex(value)) && this.#roots.has(toHex(value));
	}

	/** Provides the cohort's sum, which this node has verified itself. */
	provideSum({
		packed,
		survivors,
		beacon,
	}: {
		readonly packed: Uint8Array;
		readonly survivors: readonly PeerId[];
		readonly beacon: Uint8Array;
	}): TreeEffects {
		return this.#step((out) => {
			const { index, electorate } = this.#cohort;
			const statement = {
				cohort: index,
				survivors: encodeMembers(electorate.members, survivors),
				beacon,
				sumHash: sumHashOf(packed),
			};
			const value = cohortValue(this.#dealing, statement);
			this.#own = { statement, packed, value };
			this.#sumVote = attest(this.#config.self, cohortSlot(this.#config, index), value);
			this.#say(out, { kind: "cohortVote", signed: this.#sumVote, knowsRoot: false });
		});
	}

	/** Reports that the cohort has no sum. This member has verified the proof that `offender` spoiled it. */
	spoiled(offender: PeerId): TreeEffects {
		return this.#step((out) => {
			this.convictions.convict(out, offender, this.#combiner);
			if (this.#own === undefined) out.send(this.#combiner, { kind: "absent", cohort: this.#cohort.index });
		});
	}

	/** Resends conviction votes and certificates, in case they were lost. */
	repeatConvictions(): TreeEffects {
		return this.#step((out) => this.convictions.report(out, this.#combiner));
	}

	/** Sends this member's votes to a further speaker. */
	addSpeaker(speaker: PeerId): TreeEffects {
		return this.#step((out) => {
			if (this.#speakers.has(speaker)) return;
			this.#speakers.add(speaker);
			this.#repeat(out);
		});
	}

	/** Switches to a new combiner. */
	combinerChanged(combiner: PeerId): TreeEffects {
		return this.#step((out) => {
			this.#combiner = combiner;
			this.convictions.report(out, combiner);
			if (this.#isSpeaker) this.#relay.report(out, combiner);
		});
	}

	expired(timerId: string): TreeEffects {
		return this.#step((out) => {
			if (timerId !== REPEAT_TIMER) {
				this.#combination.expired(out, timerId);
				return;
			}
			if (this.#vote === undefined) return;
			this.#repeat(out);
			this.#repeatMs = Math.min(2 * this.#repeatMs, MAX_REPEAT_MS);
			out.timer(REPEAT_TIMER, this.#repeatMs);
		});
	}

	receive(from: PeerId, message: TreeMessage, blob: Uint8Array | undefined): TreeEffects {
		return this.#step((out) => this.#take(out, from, message, blob));
	}

	get #computations(): PublicComputations {
		return this.#config.computations ?? OWN_COMPUTATIONS;
	}

	get #isSpeaker(): boolean {
		return this.#speakers.has(this.#config.self.peer);
	}

	#take(out: TreeCollector, from: PeerId, message: TreeMessage, blob: Uint8Array | undefined): void {
		switch (message.kind) {
			case "cohortVote":
				if (this.#isMate(from)) this.#relay.countSum(out, from, message, this.#own, this.#combiner);
				return;
			case "rootVote":
				if (this.#isMate(from)) this.#relay.countRoot(out, from, message.signed, this.#combiner);
				return;
			case "cohortSum":
				if (blob !== undefined) this.#combination.takeSum(out, from, message, blob);
				return;
			case "absent":
				this.#combination.takeAbsent(out, from, message.cohort);
				return;
			case "convictionVote":
			case "convicted":
				this.convictions.take(out, message, this.#combiner);
				return;
			case "rootCertificate":
				this.#combination.takeRootCertificate(out, from, message);
				return;
			case "path":
				this.#climb(out, from, message, blob);
				return;
			case "attested":
				this.#accept(out, message);
				return;
		}
	}

	/** Verifies a path and attests to its root. */
	#climb(
		out: TreeCollector,
		from: PeerId,
		message: TreeMessageOf<"path">,
		blob: Uint8Array | undefined,
	): void {
		const own = this.#own;
		if (own === undefined || blob === undefined) return;
		const shown = this.#shown.get(from) ?? 0;
		if (shown >= MAX_ROOTS_OF_ONE) return;
		const root = this.#rootOf(own, message, blob);
		if (typeof root === "string") {
			this.#shown.set(from, shown + 1);
			const text = `${from} showed a wrong addition of cohort sums: ${root}.`;
			out.fault({ peer: from, code: "hierarchy.wrong_addition", message: text, proof: false });
			return;
		}
		const key = toHex(root.value);
		const isNew = !this.#roots.has(key);
		if (isNew) this.#shown.set(from, shown + 1);
		this.#roots.set(key, root);
		// Invalid paths are never forwarded, so their sender is their author. Only the combiner's roots are
		// forwarded: another member's would use up this node's quota at its cohort.
		const forwards = this.#isSpeaker && from === this.#combiner;
		this.#relay.takePath(root.value, message, blob, forwards ? out : undefined);
		// A retransmission is answered with the path, so voting again at once would undo the backoff.
		if (key === this.#votedRoot) return;
		this.#votedRoot = key;
		const slot = rootSlot(this.#config, this.#cohort.index, root.value);
		this.#say(out, { kind: "rootVote", signed: attest(this.#config.self, slot, root.value) });
	}

	/** Returns the root, or why the path is invalid. */
	#rootOf(own: Own, { included, additions }: TreeMessageOf<"path">, totals: Uint8Array): Root | string {
		const { cohorts, length, modulusBits } = this.#config;
		const size = packedSize(length, modulusBits);
		if (totals.length === 0 || totals.length % size !== 0) return "a vector is missing";
		if (included.some(({ cohort }, i) => i > 0 && (included[i - 1] as CohortStatement).cohort >= cohort))
			return "its cohorts are not in order";
		if (!isMajority(included.length, cohorts.length)) return "it leaves out half of the cohorts";
		const index = included.findIndex(({ cohort }) => cohort === own.statement.cohort);
		const mine = included[index];
		if (mine === undefined) return "this cohort is not in it";
		if (!equalBytes(cohortValue(this.#dealing, mine), own.value))
			return "it names other survivors or another sum of this cohort";
		const sums = included.map((statement) => ({
			sumHash: statement.sumHash,
			survivors: survivorsOf(cohorts, statement)?.length ?? 0,
		}));
		if (sums.some(({ survivors }) => survivors === 0)) return "its survivor set is invalid";
		const levels = Math.min(totals.length / size, additions.length + 1);
		const path = Array.from({ length: levels }, (_, level) => totals.slice(level * size, (level + 1) * size));
		const flaw = treeFlaw({ sums, additions }, { index, packed: own.packed }, path, { length, modulusBits });
		if (flaw !== undefined) return flaw;
		const value = rootValue(this.#dealing, included, additionsHashOf(additions));
		return { packed: path.at(-1) as Uint8Array, value, included };
	}

	/** Accepts a root that a quorum of every included cohort has checked. */
	#accept(out: TreeCollector, message: TreeMessageOf<"attested">): void {
		const { cohorts } = this.#config;
		const { included, additionsHash, certificates } = message;
		const value = rootValue(this.#dealing, included, additionsHash);
		if (this.#attested.has(toHex(value)) || !isMajority(included.length, cohorts.length)) return;
		const slot = (cohort: number): Slot => rootSlot(this.#config, cohort, value);
		const certified = certifiedBy(cohorts, certificates, slot, value, this.#computations);
		if (!included.every(({ cohort }) => certified.has(cohort))) return;
		this.#attested.add(toHex(value));
		this.#combination.takeAttested(out, message);
		this.#relay.takeAttested(message, this.#isSpeaker ? out : undefined);
		if (this.#roots.has(toHex(value))) out.output(value);
	}

	/** Sends a vote to the speakers and starts retransmitting it. */
	#say(out: TreeCollector, vote: Vote): void {
		this.#vote = vote;
		this.#repeatMs = REPEAT_MS;
		out.timer(REPEAT_TIMER, REPEAT_MS);
		out.sendAll([...this.#speakers], vote);
	}

	/** Retransmits the votes. A peer that is further along replies with the next step. */
	#repeat(out: TreeCollector): void {
		const vote = this.#vote;
		if (vote === undefined) return;
		// A speaker that restarted has lost both votes.
		if (this.#sumVote !== undefined && vote.kind !== "cohortVote")
			out.sendAll([...this.#speakers], { kind: "cohortVote", signed: this.#sumVote, knowsRoot: true });
		out.sendAll([...this.#speakers], vote);
		if (this.#isSpeaker) this.#relay.report(out, this.#combiner);
	}

	#isMate(peer: PeerId): boolean {
		return this.#cohort.electorate.members.includes(peer);
	}

	/** Runs a step, and delivers this node's messages to itself within that step. */
	#step(run: (out: TreeCollector) => void): TreeEffects {
		const out: TreeCollector = new EffectCollector();
		run(out);
		const effects = out.effects();
		const leaving: NonNullable<TreeEffects["send"]>[number][] = [];
		// Deliveries can append to the list.
		for (const one of effects.send ?? []) {
			if (one.to === this.#config.self.peer) this.#take(out, one.to, one.message, one.blob);
			else leaving.push(one);
		}
		return { ...effects, send: leaving };
	}
}
