/** This node's contribution to one round: its vector, and the budget charge that precedes sending it. */

import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { AlthingError } from "#crypto/error.ts";
import type { RoundOutput } from "#src/jobs/sumRounds.ts";
import type { Noised, Released } from "#src/privacy/kernel/opaque.ts";
import type { Checkpoint } from "../checkpoint.ts";
import type { Collector } from "../contract.ts";
import type { JobState } from "../jobState.ts";

/**
 * The global state that the round starts from and, in buffered rounds, the version that the update was
 * trained from.
 */
interface Source {
	readonly state: JobState;
	readonly version?: number;
	/** Whether the round uses the narrow ring that its state allows. */
	readonly isNarrow?: boolean;
	/** The length of the vector, if the round's number decides it. */
	readonly length?: number | undefined;
}

/** The vector is dropped once a session has it. `SecureSum.provideInput` passes it to later sessions. */
type Kept = { readonly [Part in keyof RoundOutput]?: RoundOutput[Part] | undefined };

export class Contribution {
	readonly #nameOf: (round: number) => string;
	#round = 0;
	#generation = 0;
	#source: Source | undefined;
	#computing = false;
	/** Until its first charge. */
	#noised: Noised<RoundOutput> | undefined;
	#released: Kept | undefined;
	#withdrawn = false;
	#absent = false;
	/** The iteration whose session has requested the vector. */
	#wantedBy: number | undefined;
	/** The members of that session, if it is a fast one. */
	#fastSet: FastSet | undefined;
	/** Iterations that were charged for, or are about to be. */
	readonly #charges = new Map<number, "asked" | "made">();

	/** @param nameOf names a round in work ids */
	constructor(nameOf: (round: number) => string) {
		this.#nameOf = nameOf;
	}

	/** Whether the round's vector has been charged for, and so may have left. */
	get mayHaveLeft(): boolean {
		return this.#charges.size > 0;
	}

	/**
	 * Starts a new round.
	 * @param source the input to training; undefined in a buffered round without a prepared update
	 */
	begin({ round, generation }: Pick<Checkpoint, "round" | "generation">, source: Source | undefined): void {
		this.#round = round;
		this.#generation = generation;
		this.#source = source;
		this.#computing = false;
		this.#noised = undefined;
		this.#released = undefined;
		this.#withdrawn = false;
		this.#absent = false;
		this.#wantedBy = undefined;
		this.#charges.clear();
	}

	/**
	 * Starts training, once per round. It begins before the cohort is known, to overlap with the key exchange.
	 */
	compute(out: Collector, fastSet?: FastSet): void {
		const source = this.#source;
		if (this.#computing || source === undefined) return;
		this.#computing = true;
		const round = this.#round;
		const generation = this.#generation;
		const { state, version, isNarrow, length } = source;
		if (version === undefined)
			out.work(`contribute/${this.#nameOf(round)}`, {
				kind: "contribute",
				round,
				generation,
				state,
				...(fastSet && { fastSet }),
				...(isNarrow && { isNarrow }),
				...(length !== undefined && { length }),
			});
		else out.work(`finish/${this.#nameOf(round)}`, { kind: "finish", round, version, state });
	}

	/** Handles a request for the vector from an iteration's session. */
	want(out: Collector, iteration: number, fastSet?: FastSet): void {
		this.#wantedBy = iteration;
		this.#fastSet = fastSet;
		this.compute(out, fastSet);
	}

	/** The data source is unavailable, so the vector may come late or not at all. */
	absent(): void {
		this.#absent = true;
	}

	/** The iteration whose session is waiting for a vector that is not being computed. */
	get missedBy(): number | undefined {
		return this.#absent ? this.#wantedBy : undefined;
	}

	/** Whether a session is waiting for a vector that is being computed or charged. */
	get isAwaited(): boolean {
		return this.#wantedBy !== undefined && this.#computing && !this.#absent;
	}

	get #isComputed(): boolean {
		return this.#noised !== undefined || this.#released !== undefined;
	}

	computed(output: Noised<RoundOutput>): void {
		this.#noised = output;
		this.#absent = false;
	}

	/** Drops this copy of the vector, because a session has it. */
	given(): void {
		this.#released = this.#released && { publicPart: this.#released.publicPart };
	}

	/** Records that the budget has been durably charged. */
	charged(iteration: number, output: Released<RoundOutput> | undefined): void {
		if (this.#charges.get(iteration) !== "asked") return;
		this.#charges.set(iteration, "made");
		this.#released ??= output;
		this.#noised = undefined;
	}

	/** Withdraws this node from the round's sum. It keeps voting and following the results. */
	withdraw(out: Collector, error: Error): void {
		this.#withdrawn = true;
		this.#absent = true;
		const code = error instanceof AlthingError ? error.code : "training.failed";
		out.output({ kind: "withdrawn", round: this.#round, code, reason: error.message });
	}

	/** Undoes a withdrawal, so that the next request repeats the task that failed. */
	rejoin(): void {
		if (!this.#withdrawn) return;
		this.#withdrawn = false;
		this.#absent = false;
		this.#computing = this.#isComputed;
	}

	/** Repeats the task that failed, for the session that is still waiting. */
	repeat(out: Collector): void {
		this.rejoin();
		this.compute(out, this.#fastSet);
	}

	/**
	 * Requests the charge once the vector is ready and wanted. Each iteration is charged separately, because
	 * its sum can still be decided after a later one has begun.
	 * @returns the vector, once, when it may be sent
	 */
	take(out: Collector): (Kept & { readonly iteration: number }) | undefined {
		const iteration = this.#wantedBy;
		if (iteration === undefined || !this.#isComputed || this.#withdrawn) return undefined;
		if (!this.#charges.has(iteration)) {
			this.#charges.set(iteration, "asked");
			const round = this.#round;
			const generation = this.#generation;
			const task = { kind: "charge", round, generation, attempt: iteration, output: this.#noised } as const;
			out.work(`charge/${this.#nameOf(round)}/${iteration}`, task);
		}
		if (this.#charges.get(iteration) !== "made" || this.#released === undefined) return undefined;
		this.#wantedBy = undefined;
		const { vector, fast, publicPart } = this.#released;
		return { vector, fast, publicPart, iteration };
	}
}
