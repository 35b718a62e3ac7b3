/**
 * Performs a member's recorded effects with the node's own driver, charging and ledger, on a disk that takes a turn of
 * the event loop. They are asynchronous and the simulator is not, so they run afterward, in the recorded order.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { settlementOf } from "#node/jobs/runs/settlement.ts";
import { TrainingWork } from "#node/jobs/runs/training/trainingWork.ts";
import { type ChargedJob, RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import { MachineDriver } from "#node/machineDriver.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { gaussian, selfComposed } from "#src/privacy/accounting/events.ts";
import { parseEntry } from "#src/privacy/budget/records.ts";
import { sealByProtocol, unseal } from "#src/privacy/kernel/sealing.ts";
import { spec } from "../../node/jobs/judging.ts";
import type { Certified, ChargeTask, Deed, Recorded } from "./recorder.ts";

// With adaptive noise, a restart needs a new charge. The study stands for the jobs that share the held one (CHG-6).
const TRAINING = spec({
	privacy: { epsilon: 8, noiseSchedule: "adaptive", noiseRatio: 0.5 },
	training: { rounds: 8, evaluateEveryRounds: 1 },
});
const IN_A_PAIR = spec({ aggregation: { assumedCorrupt: 1, minimumSurvivors: 2 } });
const STUDY = resolveSpecification(
	checkAnyJob({
		name: "study",
		technique: "study",
		data: TRAINING.data,
		privacy: { mechanism: "distributed_gaussian", epsilon: 1 },
		analyses: [{ kind: "table_one", columns: ["digit"] }],
	}),
);

function chargedJob({ jobId, self, electorate, minimumSurvivors, fixedSet }: TrainingJobOptions): ChargedJob {
	const participants = electorate.members.length;
	const training = participants === 2 ? IN_A_PAIR : TRAINING;
	return {
		jobId,
		spec: fixedSet ? STUDY : training,
		submitter: self.peer,
		participation: { participants, minimumSurvivors, corruption: electorate.corruption },
		// The model has one round, so this plan leaves the limit on all rounds (CHG-13) out of reach.
		plan: {
			charges: () => [{ partition: "train", event: gaussian(6), extraDelta: 0 }],
			total: [{ partition: "train", event: selfComposed(gaussian(6), 1000) }],
		},
	} as never;
}

export class ReplayedNode {
	readonly #options: TrainingJobOptions;
	readonly #job: ChargedJob;
	readonly #note: (deed: Deed) => void;
	readonly #driver: MachineDriver<readonly Deed[], Deed, void, Certified, readonly Deed[]>;
	readonly #ledgerRecords: Uint8Array[] = [];
	readonly #chargedRounds = new Map<string, number>();
	readonly #held = new WeakMap<object, ChargeTask["output"]>();
	readonly #errors: unknown[] = [];
	/** What a crash loses. */
	#memory: { budgets: Budgets; charges: RoundCharges; work: TrainingWork };

	constructor(options: TrainingJobOptions, note: (deed: Deed) => void) {
		this.#options = options;
		this.#job = chargedJob(options);
		this.#note = note;
		this.#memory = this.#start();
		this.#driver = new MachineDriver(
			{ expired: () => ({}) },
			{
				persist: (deeds) => nextTurn().then(() => deeds.forEach(note)),
				send: async (_, deeds) => deeds.forEach(note),
				execute: async (deed) => note(deed),
				onOutput: async (round) => {
					await this.#memory.work.settle(options.jobId, round, settlementOf(this.#job.spec));
				},
				onFault: () => {},
				onError: (error) => this.#errors.push(error),
				nowMs: () => 0,
			},
		);
	}

	/** @throws AlthingError if the ledger refuses a charge that the simulation granted */
	async perform(recorded: Recorded): Promise<void> {
		switch (recorded.kind) {
			case "step":
				this.#driver.step(() => recorded.effects);
				await this.#driver.idle();
				if (this.#errors.length > 0) throw this.#errors[0];
				return;
			case "charge":
				return await this.#charge(recorded.task);
			case "rebuild":
				return this.#note(recorded);
			case "crash":
				this.#memory = this.#start();
				await this.#memory.work.recover(this.#job.jobId, recorded.journal, settlementOf(this.#job.spec));
		}
	}

	#start() {
		const budgets = new Budgets({
			journal: { append: (_, body) => this.#append(body) },
			records: this.#ledgerRecords,
			defaults: { epsilon: 24, delta: 1e-5 },
		});
		const siteStates = { settle: async () => {} } as never;
		const charges = new RoundCharges({ self: this.#options.self, budgets, siteStates });
		// It only computes an epsilon for reports, which takes longer than all the rest.
		charges.accountAhead = async () => {};
		return { budgets, charges, work: new TrainingWork({ charges, tasks: () => {} } as never) };
	}

	async #charge(task: ChargeTask): Promise<void> {
		const { budgets, charges, work } = this.#memory;
		await budgets.openAccount(this.#job.spec.data.set);

		if (task.output !== undefined && !this.#held.has(task.output)) {
			const output = sealByProtocol(unseal(task.output).value, 0);
			this.#held.set(task.output, output);
			charges.hold(this.#job, task.round, { output });
		}
		const output = task.output && this.#held.get(task.output);
		await work.execute(this.#job, { lastRound: undefined }, { ...task, output });
	}

	async #append(body: Uint8Array): Promise<number> {
		const { record } = parseEntry(decodeCanonical(body));
		if (record.type === "charge") {
			this.#chargedRounds.set(record.chargeId, record.round);
			this.#note({ round: record.round, kind: "charge", iteration: record.attempt });
		} else if (record.type === "refund")
			this.#note({
				round: this.#chargedRounds.get(record.chargeId) as number,
				kind: "refund",
				iteration: record.attempt,
			});

		await nextTurn();
		if (record.type === "charge") this.#note({ round: record.round, kind: "sync" });
		return this.#ledgerRecords.push(body);
	}
}
