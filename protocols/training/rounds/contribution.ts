/** This node's contribution to one round: its vector, and the budget charge that precedes sending it. */
import { AlthingError } from "../../../crypto/error.ts";
import type { Checkpoint } from "../checkpoint.ts";
import type { Collector, TrainingTaskResult } from "../contract.ts";
import type { JobState } from "../jobState.ts";

/** The common state that the round starts from; in buffered rounds also the version that a contribution was prepared from. */
interface Source {
	readonly state: JobState;
	readonly version?: number;
}

type Computed = Pick<Extract<TrainingTaskResult, { kind: "contribution" }>, "vector" | "publicPart">;

/** Without its vector once a session has that: {@link RoundSum.provideInput} gives it to a further one. */
type Kept = { readonly [Part in keyof Computed]?: Computed[Part] | undefined };

export class Contribution {
	#round = 0;
	#generation = 0;
	#source: Source | undefined;
	#computing = false;
	#computed: Kept | undefined;
	#withdrawn = false;
	#absent = false;
	/** The iteration whose session asks for the vector. */
	#wantedBy: number | undefined;
	/** Iterations that were charged for, or are about to be. */
	readonly #charges = new Map<number, "asked" | "made">();

	/** A new round. @param source what to compute its vector from; absent in a buffered round without a contribution */
	begin({ round, generation }: Pick<Checkpoint, "round" | "generation">, source: Source | undefined): void {
		this.#round = round;
		this.#generation = generation;
		this.#source = source;
		this.#computing = false;
		this.#computed = undefined;
		this.#withdrawn = false;
		this.#absent = false;
		this.#wantedBy = undefined;
		this.#charges.clear();
	}

	/** Starts computing, once a round; before the cohort is known, so that training overlaps with the key exchange. */
	compute(out: Collector): void {
		const source = this.#source;
		if (this.#computing || source === undefined) return;
		this.#computing = true;
		const round = this.#round;
		const generation = this.#generation;
		const { state, version } = source;
		if (version === undefined)
			out.work(`contribute/${round}`, { kind: "contribute", round, generation, state });
		else out.work(`finish/${round}`, { kind: "finish", round, version, state });
	}

	/** The session of an iteration asks for the vector. */
	want(out: Collector, iteration: number): void {
		this.#wantedBy = iteration;
		this.compute(out);
	}

	/** What it is made from is not there now: it may come late, or not at all. */
	absent(): void {
		this.#absent = true;
	}

	/** The iteration whose session waits for a vector that is not on its way. */
	get missedBy(): number | undefined {
		return this.#absent ? this.#wantedBy : undefined;
	}

	computed(result: Computed): void {
		this.#computed = result;
		this.#absent = false;
	}

	/** A session has the vector, which is not kept a second time. */
	given(): void {
		this.#computed = this.#computed && { publicPart: this.#computed.publicPart };
	}

	/** The budget was charged, durably. */
	charged(iteration: number): void {
		if (this.#charges.get(iteration) === "asked") this.#charges.set(iteration, "made");
	}

	/** The site stays out of this round's sum; it goes on voting and following. */
	withdraw(out: Collector, error: Error): void {
		this.#withdrawn = true;
		this.#absent = true;
		const code = error instanceof AlthingError ? error.code : "training.failed";
		out.output({ kind: "withdrawn", round: this.#round, code, reason: error.message });
	}

	/**
	 * Asks for the charge when everything else is there: each iteration is charged for by itself, since its sum may
	 * still be decided on when a further one has begun.
	 * @returns the vector once, when it may leave
	 */
	take(out: Collector): (Kept & { readonly iteration: number }) | undefined {
		const iteration = this.#wantedBy;
		if (iteration === undefined || this.#computed === undefined || this.#withdrawn) return undefined;
		if (!this.#charges.has(iteration)) {
			this.#charges.set(iteration, "asked");
			const round = this.#round;
			const generation = this.#generation;
			out.work(`charge/${round}/${iteration}`, { kind: "charge", round, generation, attempt: iteration });
		}
		if (this.#charges.get(iteration) !== "made") return undefined;
		this.#wantedBy = undefined;
		const { vector, publicPart } = this.#computed;
		return { vector, publicPart, iteration };
	}
}
