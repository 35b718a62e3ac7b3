/** The rounds whose aggregation is open at this node: the current one, and the previous one, which peers may still unmask. */
import { partsOf } from "#crypto/encoding/byteParts.ts";
import { toHex } from "#crypto/encoding/cbor.ts";
import { blobName } from "#crypto/primitives/blobName.ts";
import { LARGE_BYTES } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { DEFAULT_TIMING, PairKeys, SecureSum, type SumOutput } from "../../aggregation/index.ts";
import { stepSlot } from "../certified.ts";
import type { Checkpoint, Restored, Voided } from "../checkpoint.ts";
import type { Collector, TrainingJobOptions } from "../contract.ts";
import { isFinal } from "../ending.ts";
import type { Membership } from "../membership.ts";
import type { RoundResult } from "../result.ts";
import { RoundRules } from "../roundRules.ts";

export type Released = Extract<SumOutput, { kind: "released" }>;

/** One round's aggregation, and how far this node has processed its outcome. */
export interface Round {
	readonly rules: RoundRules;
	readonly start: Checkpoint;
	readonly sum: SecureSum;
	readonly openedMs: number;
	/** When the sum was decided or, with a fixed set, when a participant was last away since then. */
	decidedMs?: number;
	/** The unmasked sum, held until the federation's key yields the round's beacon. */
	opened?: Released;
	/** Why the round is void, held until the beacon arrives. */
	voided?: Voided;
	beacon?: "asked" | Uint8Array;
	released?: Omit<Released, "sum">;
	/** With a fixed set: the participants that a session was last seen waiting for. */
	missing?: readonly PeerId[];
	/** The coordinator that was last reported. */
	leader?: PeerId;
}

export class OpenRounds {
	readonly #options: TrainingJobOptions;
	readonly #membership: Membership;
	readonly #hasConsent: (round: number) => boolean;
	/** The write-ahead records of rounds that are not open, by round. */
	readonly #written: Restored["sums"];
	readonly #rounds = new Map<number, Round>();
	/** How often a round has begun again, by round. */
	readonly #rebuilds = new Map<number, number>();
	readonly #pairKeys = new PairKeys();

	constructor(
		options: TrainingJobOptions,
		membership: Membership,
		written: Restored["sums"],
		hasConsent: (round: number) => boolean,
	) {
		this.#options = options;
		this.#membership = membership;
		this.#written = written;
		this.#hasConsent = hasConsent;
	}

	get(number: number): Round | undefined {
		return this.#rounds.get(number);
	}

	entries(): Iterable<[number, Round]> {
		return this.#rounds.entries();
	}

	get numbers(): number[] {
		return [...this.#rounds.keys()];
	}

	rulesFor(checkpoint: Checkpoint): RoundRules {
		const participants = this.#membership.of(checkpoint.generation) ?? this.#membership.latest;
		return new RoundRules(participants, checkpoint, () => this.#hasConsent(checkpoint.round));
	}

	/** Creates the round that starts from a checkpoint, with its write-ahead records. The caller starts its sum. */
	add(start: Checkpoint, nowMs: number): Round {
		const rules = this.rulesFor(start);
		const round = { rules, start, sum: this.#sumFor(start, rules), openedMs: nowMs };
		this.#rounds.set(start.round, round);
		return round;
	}

	/** The round after the last has no inputs: its decision only certifies the final result. */
	#sumFor(start: Checkpoint, rules: RoundRules): SecureSum {
		const { round: number, generation } = start;
		const { self, timing = DEFAULT_TIMING, beaconKey, isKeyNew, fast, selection } = this.#options;
		const isLast = isFinal(this.#options, start);
		const { records = [], held = new Map() } = this.#written.get(number) ?? {};
		return new SecureSum({
			self,
			slot: stepSlot(this.#options, number),
			electorate: rules.electorate,
			leaderOf: (iteration: number) => rules.leaderOf(iteration),
			beaconKey,
			isKeyNew,
			timing,
			linked: this.#membership.connected,
			records,
			held,
			generations: { present: generation, latest: () => this.#membership.count - 1 },
			rulesOf: isLast ? undefined : (iteration) => rules.sessionRules(iteration),
			mostSessions: rules.mostSessions,
			fast: selection ? undefined : fast && { ...fast, keys: this.#pairKeys, survivors: start.survivors },
		});
	}

	/** Returns the iteration that included this node's input. */
	openedIn({ round, attempt }: RoundResult): number {
		return this.decidedIn(round) ?? attempt;
	}

	/** Returns the iteration that a round's decision names, if this node has verified that decision itself. */
	decidedIn(round: number): number | undefined {
		const sum = this.#rounds.get(round)?.sum;
		return sum?.opened ?? sum?.value?.givenUp;
	}

	/** Closes a round whose starting checkpoint was replaced. The votes that this node cast in it still bind it. */
	suspend(number: number): void {
		const round = this.#rounds.get(number);
		if (round !== undefined) this.#written.set(number, round.sum.written);
		this.#rounds.delete(number);
		this.#rebuilds.set(number, (this.#rebuilds.get(number) ?? 0) + 1);
	}

	/** Names a round in work ids: `3`, or `3.1` once it has begun again. Earlier work used the replaced state. */
	nameOf(number: number): string {
		const rebuilds = this.#rebuilds.get(number);
		return rebuilds === undefined ? `${number}` : `${number}.${rebuilds}`;
	}

	/** Drops the rounds before this one, with their secrets. */
	dropBefore(out: Collector, first: number): void {
		const past = this.numbers.filter((number) => number < first);
		this.discardSecrets(out, past);
		const held = past.flatMap((number) => [...(this.#rounds.get(number) as Round).sum.written.held.values()]);
		const vectors = held.flatMap(partsOf).filter(({ length }) => length >= LARGE_BYTES);
		if (vectors.length > 0) out.output({ kind: "spent", vectors });
		for (const number of past) this.#rounds.delete(number);
	}

	/** Has the stored secrets of these rounds deleted. No participant needs them for unmasking any more. */
	discardSecrets(out: Collector, rounds: readonly number[]): void {
		const blobs = rounds.flatMap((number) => {
			const { held } = this.#rounds.get(number)?.sum.written ?? this.#written.get(number) ?? {};
			return [...(held?.values() ?? [])].map((secrets) => toHex(blobName(secrets)));
		});
		if (blobs.length > 0) out.output({ kind: "obsolete", blobs });
	}
}
