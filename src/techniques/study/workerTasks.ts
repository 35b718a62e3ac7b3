/** The worker tasks of a study. */
import { AlthingError } from "../../../crypto/error.ts";
import type { JobCache } from "../../jobs/jobCache.ts";
import type { LocalJob } from "../../jobs/localJob.ts";
import type { SumTasks } from "../../jobs/sumRounds.ts";
import type { StudyTable } from "./contract/table.ts";
import { type Study, studyOf } from "./job/analyses.ts";
import type { ResolvedStudyJob } from "./job/studyJob.ts";
import { disagreement, Replay } from "./rounds/replay.ts";
import type { StudyPlan } from "./rounds/studyPlan.ts";
import { runningIn } from "./rounds/studyState.ts";
import { studyTable } from "./rounds/studyTable.ts";

type Job = LocalJob<ResolvedStudyJob, StudyPlan>;

/** What a worker keeps between rounds. The table is read by the first task that has records. */
class OpenStudy {
	readonly replay: Replay;
	readonly #study: Study;
	readonly #plan: StudyPlan;
	#table: StudyTable | undefined;

	constructor({ spec, plan }: Job) {
		this.#study = studyOf(spec, plan.organizations);
		this.#plan = plan;
		this.replay = new Replay(this.#study, plan.noise);
	}

	get bytes(): number {
		const { stateBytes, valuesPerRow } = this.#plan;
		return stateBytes + (this.#table?.rows ?? 0) * valuesPerRow * Float64Array.BYTES_PER_ELEMENT;
	}

	tableOf(job: Job): StudyTable {
		this.#table ??= readTable(job, this.#study);
		return this.#table;
	}

	async close(): Promise<void> {}
}

function readTable({ records, peer = "" }: Job, { setting, columns }: Study): StudyTable {
	const organization = setting.organizations.indexOf(peer);
	if (records?.kind !== "whole" || organization < 0)
		throw new AlthingError("workers.protocol", "a study needs all records of a participant");
	const { rows, personStarts, features, labels } = records.dataset;
	const width = records.dataset.columns.length;
	const codesOf = (name: string) => {
		const index = setting.columns.findIndex((column) => column.name === name);
		return index === width ? (row: number) => labels[row]! : (row: number) => features[row * width + index]!;
	};
	return studyTable({ rows, personStarts, codesOf }, columns, organization);
}

export function studyWorkerTasks(cache: JobCache): SumTasks {
	const using = <Result>(job: Job, work: (open: OpenStudy) => Result) =>
		cache.use(
			job,
			async () => new OpenStudy(job),
			async (open) => work(open),
		);
	return {
		contribute: (job: Job, { round, state }) =>
			using(job, (open) => {
				const running = runningIn(state);
				// The charge follows the round and the noise follows the state, so a repeated sum would be charged wrongly.
				if (job.plan.noise !== undefined && round !== running.totals.length) throw disagreement();
				const { words, samplerDistance } = open.replay
					.at(running)
					.contribute(open.tableOf(job), job.plan.length);
				return {
					result: { vector: words, level: 0, samplerDistance, participations: [] },
					transfer: [words.buffer as ArrayBuffer],
				};
			}),
		apply: (job: Job, { state, sum, survivors }) =>
			using(job, (open) => {
				if (survivors !== job.plan.organizations.length)
					throw new AlthingError(
						"study.incomplete_sum",
						"A sum lacks one of the study's participants. Submit the study again.",
					);
				return { result: open.replay.after(runningIn(state), sum) };
			}),
	};
}
