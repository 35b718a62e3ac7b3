/** The worker tasks of a study. */

import { AlthingError } from "#crypto/error.ts";
import { wordCount } from "#crypto/masking/wideRing.ts";
import type { JobCache } from "../../jobs/jobCache.ts";
import { passedFor, recordsOf } from "../../jobs/kernel/records.ts";
import type { LocalJob } from "../../jobs/localJob.ts";
import type { SumTasks } from "../../jobs/sumRounds.ts";
import { seal, unseal } from "../../privacy/kernel/sealing.ts";
import type { StudyTable } from "./contract/table.ts";
import { type Study, studyOf } from "./job/analyses.ts";
import type { ResolvedStudyJob } from "./job/studyJob.ts";
import { contributePrivately } from "./rounds/privateSums.ts";
import { disagreement, Replay } from "./rounds/replay.ts";
import type { StudyPlan } from "./rounds/studyPlan.ts";
import { runningIn } from "./rounds/studyState.ts";
import { codesIn, organizationOf, studyTable } from "./rounds/studyTable.ts";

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
		this.replay = new Replay(this.#study, plan);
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

function readTable(job: Job, { setting, columns }: Study): StudyTable {
	const records = recordsOf(job);
	if (records?.kind !== "whole")
		throw new AlthingError("workers.protocol", "a study needs all records of a participant");
	const { rows, personStarts } = records.dataset;
	const codesOf = codesIn(records.dataset, setting);
	return studyTable({ rows, personStarts, codesOf }, columns, organizationOf(setting, job.peer ?? ""));
}

export function studyWorkerTasks(cache: JobCache): SumTasks {
	const using = <Result>(job: Job, work: (open: OpenStudy) => Result) =>
		cache.use(
			job,
			async () => new OpenStudy(job),
			async (open) => work(open),
		);
	return {
		contribute: (job: Job, { round, state, streamed }) =>
			using(job, (open) => {
				const running = runningIn(state);
				// The charge follows the round and the noise follows the state, so a repeated sum would be charged wrongly.
				if (job.plan.noise !== undefined && round !== running.totals.length) throw disagreement();
				const own = passedFor(job, streamed, "sums")?.sums ?? open.tableOf(job);
				const [run, length] = [open.replay.at(running), wordCount(job.plan.length, job.plan.modulusBits)];
				const output =
					job.spec.privacy.mechanism === "none"
						? seal({ vector: run.contribute(own, length).words }, [])
						: contributePrivately(run.noised, own, length);
				return { result: { output }, transfer: [unseal(output).value.vector.buffer as ArrayBuffer] };
			}),
		apply: (job: Job, { state, sum, survivors }) =>
			using(job, (open) => {
				if (survivors !== job.plan.organizations.length)
					throw new AlthingError(
						"study.incomplete_sum",
						"A sum is missing the contribution of one of the study's participants. Submit the study again.",
					);
				return { result: open.replay.after(runningIn(state), sum) };
			}),
	};
}
