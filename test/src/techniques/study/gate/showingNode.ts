/** The part of a node that shows studies one after another, without a network. */
import { StudyNotes } from "#node/jobs/admission/studyNotes.ts";
import { completedJobOf } from "#node/jobs/knownJobs.ts";
import type { JobRuntime } from "#node/jobs/runtime/jobRuntime.ts";
import { ShownStudies } from "#node/jobs/shownStudies.ts";
import type { Store } from "#node/store/index.ts";
import type { AnalysisResult, StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { jobOf, schemaOf, type Table } from "../trial/trying.ts";
import { certify } from "./fetching.ts";

export class ShowingNode {
	/** The ids of the jobs that were opened for a comparison. */
	readonly opened: string[] = [];
	readonly errors: unknown[] = [];
	/** The summaries of the jobs that failed to open at the start. */
	readonly setAside: object[] = [];
	readonly #jobs = new Map<string, JobRuntime>();
	#studies: ShownStudies | undefined;

	/** Starts or restarts it. Without a store, it forgets its notes when it stops. */
	async start(store?: Pick<Store, "collection">): Promise<this> {
		const forgetful = { collection: () => ({ async *entries() {}, async put() {} }) };
		const account = (name: string) => (name === "renamed" ? { id: "t" } : undefined);
		const options = {
			budgets: { ledger: { account } },
			log: { error: (one: unknown) => this.errors.push(one) },
		};
		this.#studies = new ShownStudies(options as never, {
			notes: await StudyNotes.open(store ?? (forgetful as never)),
			known: { completed: () => [...this.#jobs.values()].map(completedJobOf) } as never,
			setAside: { withExactResults: () => this.setAside } as never,
			open: async (jobId) => {
				this.opened.push(jobId);
				return this.#jobs.get(jobId);
			},
		});
		return this;
	}

	/** Returns the job's id. */
	complete(spec: ResolvedStudyJob, answer: StudyAnswer): string {
		const jobId = String(this.#jobs.size + 1)
			.padStart(12, "0")
			.padEnd(64, "f");
		const proposal = { createdAt: new Date(this.#jobs.size).toISOString() };
		const run = { view: () => ({ answer }) };
		this.#jobs.set(jobId, { jobId, spec, proposal, run, async wake() {} } as never);
		return jobId;
	}

	async show(jobId: string): Promise<StudyAnswer> {
		const job = this.#jobs.get(jobId)!;
		const answer = job.run!.view().answer as unknown as StudyAnswer;
		return showStudyAnswer(job.spec as ResolvedStudyJob, answer, await this.#studies!.compare(job, answer));
	}
}

/** The job's derived columns, and their values. */
interface Derived {
	readonly derive?: object;
	readonly values?: Table;
}

/** Runs the studies on a new node, and shows each before the next. */
export async function runInTurn(
	table: Table,
	studies: readonly (readonly object[])[],
	{ values, ...keys }: Derived = {},
) {
	const node = await new ShowingNode().start();
	const results = [];
	for (const analyses of studies) {
		const job = jobOf(schemaOf(table), { analyses, ...keys });
		const certified = certify(job, { ...table, ...values });
		const answer = await node.show(node.complete(job, certified));
		results.push({ job, answer, exact: certified.analyses, shown: answer.analyses as AnalysisResult[] });
	}
	return results;
}
