/** A watch on what a member's privacy ledger depends on. These rules hold even if more than f members cheat. */
import type { TrainingTask } from "#protocols/training/index.ts";
import type { JobSimulation } from "./jobSimulation.ts";

/** The messages that help to unmask a sum. */
const REVEALING = ["reveal", "shareReply", "edgeReply", "ownEdges"];

export class LedgerWatch {
	readonly #job: JobSimulation;
	readonly #honest: readonly number[];
	readonly #violations = new Set<string>();
	readonly #heads = new Map<number, number>();
	readonly #charged = new Map<number, number>();
	/** The iterations of full sessions that a member helped to unmask, by `member round`. */
	readonly #revealed = new Map<string, Set<number>>();

	constructor(job: JobSimulation, honest: readonly number[]) {
		this.#job = job;
		this.#honest = honest;
		job.simulation.intercept(({ from, message }) => {
			if (message.kind !== "sum" || message.message.kind !== "session") return undefined;
			if (!REVEALING.includes(job.kind(message))) return undefined;
			const key = `${job.peers.indexOf(from)} ${message.round}`;
			this.#revealed.set(key, (this.#revealed.get(key) ?? new Set()).add(message.message.iteration));
			return undefined;
		});
	}

	/** Call it with every task. */
	executed(index: number, task: TrainingTask): void {
		if (task.kind !== "charge" || !this.#honest.includes(index)) return;
		const latest = this.#charged.get(index) ?? 0;
		if (task.round < latest)
			this.#violations.add(`member ${index} was charged for round ${task.round} after round ${latest}`);
		this.#charged.set(index, Math.max(latest, task.round));
	}

	/** Call it after every event. */
	checkHeads(): void {
		for (const index of this.#honest) {
			const before = this.#heads.get(index) ?? 0;
			const head = this.#job.job(index).roundInFlight;
			if (head < before) this.#violations.add(`member ${index} went back from round ${before} to ${head}`);
			this.#heads.set(index, head);
		}
	}

	/** A member whose disk lost its states starts from the initial one. Its charges must still be in order. */
	forgetHead(index: number): void {
		this.#heads.delete(index);
	}

	/** Every broken rule so far, one sentence each. */
	get violations(): string[] {
		const found = [...this.#violations];
		for (const index of this.#honest)
			for (const { content, opened, isVerified } of this.#job.outputs(index, "round"))
				for (const iteration of this.#revealed.get(`${index} ${content.round}`) ?? [])
					if (isVerified && opened !== iteration)
						found.push(
							`member ${index} refunds iteration ${iteration} of round ${content.round}, which it opened`,
						);
		for (const [key, iterations] of this.#revealed) {
			const [index = 0, round] = key.split(" ").map(Number);
			if (iterations.size > 1 && this.#honest.includes(index))
				found.push(`member ${index} opened ${iterations.size} sums of round ${round}`);
		}
		return found;
	}
}
