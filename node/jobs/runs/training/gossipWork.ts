/** Executes the tasks of gossip training: local training, budget charges and mixing. */
import { type GossipTask, type GossipTaskResult, roundsReleased } from "#protocols/gossip/index.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import type { GossipTasks } from "#src/techniques/training/gossip/gossipPlan.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import type { Recovered } from "../run.ts";

export class GossipWork {
	readonly #site: LocalWork;
	readonly #atSite: WorkerTasks<GossipTasks>;

	constructor(site: LocalWork) {
		this.#site = site;
		this.#atSite = site.tasks<GossipTasks>();
	}

	async execute(job: ChargedJob, task: GossipTask): Promise<GossipTaskResult> {
		switch (task.kind) {
			case "train": {
				const { round, state } = task;
				const streamed = await this.#site.streamed(job, round, state);
				const { model, metrics } = await this.#atSite(job, "trainOwn", {
					round,
					state,
					...(this.#site.charges.mustOmitRecords(job, task) && { omitsRecords: true }),
					...(streamed === undefined ? {} : { streamed }),
				});
				this.#site.charges.hold(job, round, { output: model });
				return { kind: "trained", model, metrics };
			}
			case "charge":
				return { kind: "charged", model: await this.#site.charges.release(job, task.round, 0, task.model) };
			case "mix": {
				const { kind: _, round: __, ...exchange } = task;
				return { kind: "mixed", ...(await this.#atSite(job, "exchange", exchange)) };
			}
		}
	}

	/** Finalizes the charges of a round whose model was sent, or is journaled to be sent. */
	released(jobId: string, round: number): Promise<readonly ChargeView[]> {
		const survivors = [this.#site.self];
		return this.#site.charges.settle(jobId, { round, outcome: "released", attempt: 0, survivors });
	}

	/**
	 * Reconciles the ledger with the models that the journal records as released, after a restart.
	 * @returns every charge for those models
	 */
	async recover(jobId: string, records: readonly Uint8Array[]): Promise<Recovered> {
		const charges: ChargeView[] = [];
		for (const round of roundsReleased(records)) {
			await this.released(jobId, round);
			charges.push(...this.#site.charges.finalCharges(jobId, round));
		}
		return { charges, rounds: [] };
	}
}
