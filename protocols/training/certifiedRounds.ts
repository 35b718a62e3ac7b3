/**
 * Reads a job's write-ahead records to find each round's certified result, and which of this node's
 * contributions may have been unmasked.
 */
import { toHex } from "../../crypto/encoding/cbor.ts";
import type { SumRecord } from "../aggregation/index.ts";
import { decisionIn } from "./checkpoint.ts";
import { type RoundResult, resultHash } from "./result.ts";
import type { TrainingWriteAhead } from "./writeAhead.ts";

export interface CertifiedRound {
	readonly content: RoundResult;
	/**
	 * The only iteration that can have unmasked this node's contribution. Undefined if its cohort has no
	 * recorded decision, in which case any iteration may have.
	 */
	readonly opened: number | undefined;
	/** Whether the records hold the decision that names `opened`. Otherwise only the round's result does. */
	readonly isVerified: boolean;
	/** The iterations of which nothing was, or ever will be, unmasked. */
	readonly unopened: readonly number[];
}

/** Consumes a job's records in order. A round is certified by the next round's decision. */
export class CertifiedRounds {
	/** Uncertified results by hash (hex). */
	readonly #computed = new Map<string, RoundResult>();
	/** The attempts that format 1 proved dead, by round. */
	readonly #dead = new Map<number, number[]>();
	/** The records of each round's decision. */
	readonly #decisions = new Map<number, SumRecord[]>();
	/** The records of each decision of this node's cohort. */
	readonly #cohorts = new Map<number, SumRecord[]>();
	readonly #hasCohorts: boolean;
	#last = -1;

	/**
	 * @param hasCohorts whether this is a stored job that summed over cohorts, which ran up to version 0.5.0. A node that
	 *   crashed early in a round has no record of that
	 */
	constructor(hasCohorts = false) {
		this.#hasCohorts = hasCohorts;
	}

	/** @returns the rounds that the record certifies */
	take(writeAhead: TrainingWriteAhead): CertifiedRound[] {
		switch (writeAhead.kind) {
			case "dead": {
				const { round, certificate } = writeAhead;
				this.#dead.set(round, [...(this.#dead.get(round) ?? []), certificate.slot.attempt]);
				return [];
			}
			case "result":
				// Format 1 has no records of a cohort's decision, only of its dead attempts.
				return this.#certify(writeAhead.content, false).map((round) => ({ ...round, isVerified: true }));
			case "certified":
				return this.#certify(writeAhead.result.content);
			case "computed":
				this.#computed.set(toHex(resultHash(writeAhead.content)), writeAhead.content);
				return this.#decided(writeAhead.content.round + 1);
			case "sum":
				return this.#sum(writeAhead.round, writeAhead.record);
			default:
				return [];
		}
	}

	#sum(round: number, record: SumRecord): CertifiedRound[] {
		const known = record.cohort === true ? this.#cohorts : this.#decisions;
		known.set(round, [...(known.get(round) ?? []), record]);
		return record.cohort === true ? [] : this.#decided(round);
	}

	/** The decision on a round names the result that it starts from. */
	#decided(round: number): CertifiedRound[] {
		const decision = decisionIn(this.#decisions.get(round) ?? []);
		const content = decision && this.#computed.get(toHex(decision.value.from));
		return content === undefined ? [] : this.#certify(content);
	}

	#certify(content: RoundResult, hasCohorts = this.#hasCohorts): CertifiedRound[] {
		const { round, attempt } = content;
		if (round <= this.#last) return [];
		// See `CheckpointChain.impliedResult`.
		const before = content.finished && this.#computed.get(toHex(content.previous));
		const implied = before ? this.#certify(before, hasCohorts) : [];
		this.#last = round;
		const dead = this.#dead.get(round) ?? [];
		// In a cohort tree, a node contributes to its cohort's sum.
		const cohort = this.#cohorts.get(round) ?? (hasCohorts ? [] : undefined);
		const { sum, givenUp } = decisionIn(cohort ?? this.#decisions.get(round) ?? [])?.value ?? {};
		const decided = sum?.iteration ?? (cohort === undefined ? givenUp : undefined);
		const own = decided ?? (cohort === undefined ? attempt : undefined);
		// Format 1 names attempt 0 for a tree. The cohort's own attempt is the one after its dead ones.
		const opened = own === undefined ? undefined : Math.max(own, ...dead.map((one) => one + 1));
		const last = lastIteration(cohort ?? this.#decisions.get(round) ?? []);
		const later = opened === undefined ? [] : Array.from({ length: last + 1 }, (_, i) => i);
		const unopened = [...new Set([...dead, ...later])].filter((iteration) => iteration !== opened);
		for (const [hash, known] of this.#computed) if (known.round <= round) this.#computed.delete(hash);
		for (const known of [this.#decisions, this.#cohorts, this.#dead])
			for (const one of [...known.keys()]) if (one <= round) known.delete(one);
		return [...implied, { content, opened, isVerified: decided !== undefined, unopened }];
	}
}

/** Returns the last iteration of a sum that this node knows of. */
function lastIteration(records: readonly SumRecord[]): number {
	const named = records.flatMap(({ held = 0, kept }) => [
		held,
		...kept.map((one) => ("statement" in one ? one : one.certificate).statement.iteration),
	]);
	return Math.max(0, ...named);
}
