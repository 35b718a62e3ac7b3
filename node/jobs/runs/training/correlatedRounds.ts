/**
 * One job's contributions under correlated noise. A history's charge pays for one vector in each round, and a new history
 * pays for its cycle again. Peers can overtake a round or have it begin again, and neither may cost budget.
 */
import { AlthingError } from "#crypto/error.ts";
import type { RoundOutput } from "#src/jobs/sumRounds.ts";
import { type CorrelationHistory, undoRound } from "#src/privacy/correlatedNoise/encoder.ts";
import type { Noised } from "#src/privacy/kernel/opaque.ts";

type Output = Noised<RoundOutput>;

export class CorrelatedRounds {
	/** Undefined while a worker has it. If the worker fails, the next round starts a new one. */
	#history: CorrelationHistory | undefined;
	/** The edition of the dataset whose records the history covers. */
	#edition: string | undefined;
	#computing: Promise<unknown> = Promise.resolve();
	/** The last round whose vector may have left, and that vector until a later round begins. */
	#committed: { readonly round: number; output?: Output } = { round: -1 };
	/** The round that was committed before that one. */
	#earlierRound = -1;
	/** How many charges of the committed vector have succeeded, or still may. */
	#charges = 0;

	/**
	 * Computes a round's vector, or repeats the one that may have left. It waits for the computation before it, whose
	 * worker has the history.
	 */
	contribute(round: number, compute: () => Promise<Output>): Promise<Output> {
		const output = this.#computing.then(() => {
			const committed = this.#committed;
			if (round === committed.round && committed.output !== undefined) return committed.output;

			if (round > committed.round) {
				delete committed.output;
				if (this.#history?.round === round) this.#history = undoRound(this.#history);
			}
			return compute();
		});
		this.#computing = output.catch(() => {});
		return output;
	}

	/**
	 * Makes this the round's only vector. Call it before the charge begins.
	 * @throws AlthingError `budget.repeated_round` if another vector of this round or a later one may have left
	 */
	commit(round: number, output: Output): void {
		if (round > this.#committed.round) {
			this.#earlierRound = this.#committed.round;
			this.#committed = { round, output };
			this.#charges = 0;
		}
		if (output !== this.#committed.output)
			throw new AlthingError(
				"budget.repeated_round",
				`Nothing was released for round ${round + 1}, because this node already has a contribution to round ${this.#committed.round + 1}, and correlated noise protects only one contribution per round. If the job is waiting for this node's contribution, resume the job.`,
			);
		this.#charges++;
	}

	/** Undoes a {@link commit} whose charge was refused. If all were, the vector has not left, and another may replace it. */
	retract(output: Output): void {
		if (output !== this.#committed.output) return;
		this.#charges--;
		if (this.#charges === 0) this.#committed = { round: this.#earlierRound };
	}

	/**
	 * Hands the history over, for transfer to a worker. In another edition of the dataset, a record may fall into another
	 * round of the cycle and so be used twice. A new history then begins, which pays for the cycle again.
	 */
	takeHistory(edition?: string): CorrelationHistory | undefined {
		const history = edition === this.#edition ? this.#history : undefined;
		this.#history = undefined;
		this.#edition = edition;
		return history;
	}

	keepHistory(history: CorrelationHistory): void {
		this.#history = history;
	}
}
