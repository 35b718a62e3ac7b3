/**
 * Runs the local trial of each exact job (src/techniques/study/trial). Its findings depend on the records, so they stay
 * in memory, and never enter a reason, an event or a log. Only digests of those that a person accepts are stored.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { shownSchema } from "#src/catalog/ownSchema.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { MAX_FLAGGED_JOBS } from "#src/jobs/commonDisclosures.ts";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";
import { nameJob } from "#src/techniques/study/contract/trialNames.ts";
import {
	analysesText,
	isDivisible,
	otherAnalyses,
	partOf,
	runnableWithout,
} from "#src/techniques/study/held/studyPart.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { applyModelAt } from "#src/techniques/study/passes/question.ts";
import {
	hasExpressions,
	isExactStudy,
	type OtherJob,
	type Summary,
	type TrialOutcome,
} from "#src/techniques/study/trial/question.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import type { LocalTrial } from "../../api/operations/inbox.ts";
import type { RegisteredDataset } from "../../data/datasets.ts";
import { editionOf } from "../../data/deliveries/deliveryStore.ts";
import type { Logger } from "../../logging/logger.ts";
import { describeChange } from "./changedRecords.ts";
import { pinnedIfPresent, rowsOf } from "./deliveries.ts";
import { holdOf, type Outcome } from "./holdStates.ts";
import { listSmallCohortWarnings, type ProposedJob } from "./minimumRecords.ts";
import type { StartingParameters } from "./startingParameters.ts";
import { partsIn, type StudyNote } from "./studyNotes.ts";
import { timeLimitsOf } from "./timeLimits.ts";
import type { Job, TriedRecords } from "./triedJobs.ts";

/** How long an approver's request waits for a trial. */
const PATIENCE_MS = 10_000;
const MAX_SHOWN_FINDINGS = 12;

const RUNNING: LocalTrial = {
	state: "running",
	summary: "The trial on your records has not finished. Check again before you approve.",
	findings: [],
};

const STILL_COUNTING =
	"Your node is still counting your records in this study's cohort. Check again before you approve.";

const FAILED_COUNT_WARNINGS: readonly string[] = [
	"Your node could not count your records in this study's cohort, and its log says why. Check again after the operator has removed the cause.",
];

const NO_FINDINGS: TrialOutcome = {
	findings: [],
	flaggedAnalyses: [],
	uncompared: [],
};

export interface StudyTrialsOptions extends TriedRecords {
	readonly limits: { readonly taskSeconds?: number | undefined };
	readonly log: Pick<Logger, "warn">;
	readonly starting: Pick<StartingParameters, "fetchPacked">;
}

/** The other exact jobs on a job's records that were accepted, or still may be. */
export interface OtherJobs {
	readonly jobs: readonly Job[];
	/** The ids of those that could not be restored. */
	readonly unreadable: readonly string[];
}

export class StudyTrials {
	readonly #options: StudyTrialsOptions;
	readonly #othersOf: (job: Job) => OtherJobs;
	/** By dataset, the number of flags that members have seen since a person last decided on a study. */
	readonly #holds = new Map<string, number>();
	/** Any member can cause a trial, so they share one thread. */
	readonly #inTurn = oneAtATime();
	readonly #stopping = new AbortController();

	/** @param restored resolves once `othersOf` knows the stored jobs */
	constructor(options: StudyTrialsOptions, othersOf: (job: Job) => OtherJobs, restored: Promise<void>) {
		this.#options = options;
		this.#othersOf = othersOf;
		void this.#inTurn(() => restored);
	}

	/**
	 * Whether a job that the policy accepts must wait for a person. Members see that it waits, and a submitter can
	 * abort it before anyone looks. So after {@link MAX_FLAGGED_JOBS} holds, all wait until a person decides on one.
	 */
	async holds(job: Job): Promise<boolean> {
		const { findings, flaggedAnalyses } = await this.#outcomeOf(job);

		const { set } = job.spec.data;
		const held = this.#holds.get(set) ?? 0;
		if (findings.length === 0 && held < MAX_FLAGGED_JOBS) return false;
		if (findings.length === 0) holdOf(job).isHeldAnyway = true;
		holdOf(job).wasHeld = true;

		const room = Math.max(0, MAX_FLAGGED_JOBS - held);
		const told = isDivisible(job.spec) ? heldOf(job.spec, flaggedAnalyses, room) : undefined;
		if (told !== undefined) holdOf(job).analyses = told;
		// That no analysis runs says more than that one is flagged, so each counts then too.
		const flags =
			isDivisible(job.spec) && job.agreement.isOpen ? ownFlags(job.spec, flaggedAnalyses).length : 1;
		this.#holds.set(set, held + Math.max(1, flags));
		return true;
	}

	/** Returns the analyses that {@link holds} held, which members may learn. Undefined if no other may run. */
	heldAnalyses(job: Job): number[] | undefined {
		return holdOf(job).analyses;
	}

	/** Whether a held study may run by now. Members see if it does not, so that counts as a flag. */
	async releases(job: Job): Promise<boolean> {
		const { findings, edition } = await this.#outcomeOf(job);
		if (job.agreement.ownResponse !== undefined) return false;

		const { set } = job.spec.data;
		const held = this.#holds.get(set) ?? 0;
		const pinned = pinnedIfPresent(this.#options.datasets, job);
		const isClear = findings.length === 0 && pinned !== undefined && editionOf(pinned) === edition;
		if (!isClear) this.#holds.set(set, held + 1);
		else if (held >= MAX_FLAGGED_JOBS) holdOf(job).isHeldAnyway = true;
		return isClear && held < MAX_FLAGGED_JOBS;
	}

	/** Returns the ids of the undecided jobs that a study is compared with. They do not depend on its findings. */
	waitingBeside(job: Job): string[] {
		return this.#othersOf(job)
			.jobs.filter(({ spec, agreement }) => agreement.ownResponse === undefined && partOf(spec) === undefined)
			.map(({ jobId }) => jobId);
	}

	isComparedWithAll(job: Job, jobIds: readonly string[]): boolean {
		return new Set(jobIds).isSubsetOf(new Set(this.#othersOf(job).jobs.map(({ jobId }) => jobId)));
	}

	/** Returns the findings of the last {@link report}, if approving the study accepts them for later ones too. */
	reviewOf(job: Job): StudyNote["review"] {
		const { edition, findingKeys } = holdOf(job).shown ?? {};
		return edition === undefined || findingKeys === undefined ? undefined : { edition, findingKeys };
	}

	/** Starts the trial of a study that waits for a person anyway. */
	begin(job: Job): void {
		void this.#outcomeOf(job);
	}

	/** Notes the records that a job will read. Their digest may take a pass over a database, which only later trials await. */
	async noteRecords(jobId: string, dataset: RegisteredDataset): Promise<void> {
		const { datasets, notes, log } = this.#options;
		await notes.add(jobId, { rows: rowsOf(dataset) });
		this.#inTurn(async () => notes.add(jobId, { content: await datasets.digestContent(dataset) })).catch(
			(error: unknown) => log.warn({ job: jobId, err: error }, "could not note the job's records"),
		);
	}

	resetHolds({ spec }: Job): void {
		this.#holds.delete(spec.data.set);
	}

	isFlagged(job: Job): boolean {
		const { hasFinding = false, isHeldAnyway = false } = holdOf(job);
		return hasFinding || isHeldAnyway;
	}

	/** Returns what an approver reads. The trial is repeated if the records or the other jobs have changed since. */
	async report(job: Job): Promise<LocalTrial> {
		const outcome = await Promise.race([this.#outcomeOf(job), sleep(PATIENCE_MS, undefined, { ref: false })]);
		if (outcome === undefined) return RUNNING;
		holdOf(job).shown = outcome;

		const held = `${MAX_FLAGGED_JOBS} earlier jobs or analyses of this dataset were flagged, and nobody approved or rejected them. Their submitters may be testing what gets flagged. Nothing was flagged in this job itself.`;
		const findings = outcome.findings.length === 0 && holdOf(job).isHeldAnyway ? [held] : outcome.findings;
		const report = reportOf({ ...outcome, findings }, job);
		if (!isDivisible(job.spec)) return report;

		const { part } = this.#options.notes.of(job.jobId);
		const waiting = otherAnalyses(job.spec, part?.analyses);
		const flagged = heldOf(job.spec, outcome.flaggedAnalyses, Infinity);
		const withheld = flagged?.every((index) => waiting.includes(index)) ? flagged : undefined;
		const summary = [
			report.summary,
			part &&
				`Your decision applies only to ${analysesText(waiting)}. The rest of the study is in job ${part.job.slice(0, 12)}.`,
			part && waiting.length > 1 && "If you reject the study, none of the waiting analyses will run.",
			withheld &&
				`You can also approve it without ${analysesText(withheld)}, in which case nothing is flagged. All members then see which analyses you declined.`,
		];
		return { ...report, ...(withheld && { withheld }), summary: summary.filter(Boolean).join(" ") };
	}

	/** Warns an approver if the study's cohort is too small. It is counted once in each edition of the dataset. */
	async listCohortWarnings(job: Job & ProposedJob): Promise<string[]> {
		const dataset = this.#findDataset(job);
		if (dataset === undefined) return [];

		const [hold, edition] = [holdOf(job), editionOf(dataset)];
		if (hold.cohort?.edition !== edition)
			hold.cohort = { edition, warnings: this.#countCohort(job, dataset) };
		const { cohort } = hold;
		const warnings = await Promise.race([
			cohort.warnings,
			sleep(PATIENCE_MS, [STILL_COUNTING], { ref: false }),
		]);
		// A count that failed is repeated only after an approver has been told.
		if (warnings === FAILED_COUNT_WARNINGS && hold.cohort === cohort) delete hold.cohort;
		return [...warnings];
	}

	/** Never rejects. */
	#countCohort(job: ProposedJob, dataset: RegisteredDataset): Promise<readonly string[]> {
		return listSmallCohortWarnings(job, dataset, this.#options.datasets).catch((error: unknown) => {
			this.#options.log.warn({ job: job.jobId, err: error }, "could not count the study's cohort");
			return FAILED_COUNT_WARNINGS;
		});
	}

	stop(): void {
		this.#stopping.abort();
	}

	/** Never rejects. */
	async #outcomeOf(job: Job): Promise<Outcome> {
		const [known, scope] = [holdOf(job).trial, this.#scopeOf(job)];
		if (known?.scope === scope) return known.outcome;

		const outcome = this.#inTurn(() => this.#run(job)).catch((error: unknown) => this.#failure(job, error));
		holdOf(job).trial = { scope, outcome };
		holdOf(job).hasFinding = (await outcome).findings.length > 0;
		return outcome;
	}

	#scopeOf(job: Job): string {
		const dataset = this.#findDataset(job);
		const others = this.#comparedWith(job).jobs.map(({ jobId, agreement }) => [
			jobId,
			agreement.ownResponse !== undefined,
		]);
		return [dataset && editionOf(dataset), ...others].join();
	}

	/** Returns the records that the study would read if it were approved now, or those that its part has read. */
	#findDataset(job: Job): RegisteredDataset | undefined {
		const { datasets, notes } = this.#options;
		return notes.of(job.jobId).part === undefined
			? datasets.get(job.spec.data.set)
			: pinnedIfPresent(datasets, job);
	}

	/** Leaves out the study's own parts. Each reviewed job follows those that were accepted before it. */
	#comparedWith(job: Job): OtherJobs {
		const { notes } = this.#options;
		const { jobs, unreadable } = this.#othersOf(job);
		const parts = partsIn(notes.of(job.jobId)).map((part) => part.job);
		const orderOf = ({ jobId }: Job) => notes.of(jobId).order ?? 0;
		const others = jobs.filter(({ jobId }) => !parts.includes(jobId));
		return {
			jobs: others.sort((a, b) => orderOf(a) - orderOf(b) || (a.jobId < b.jobId ? -1 : 1)),
			unreadable,
		};
	}

	async #run(job: Job): Promise<Outcome> {
		const { spec, agreement } = job;
		const dataset = this.#findDataset(job);
		const isUndecided = agreement.isOpen && agreement.ownResponse === undefined;
		if (dataset === undefined || !isUndecided)
			throw new AlthingError("study.trial_unfinished", "the job has ended, or its dataset was removed");

		const { jobs, unreadable } = this.#comparedWith(job);
		const smallestCell = traitsOf(spec).smallestCell ?? DEFAULT_SMALLEST_CELL;
		const others = jobs.map((other) => this.#described(other, dataset, job));
		const outcome = await this.#try(job, dataset, others, smallestCell);

		const change = await describeChange(job, jobs, dataset, this.#options);
		return {
			...outcome,
			edition: editionOf(dataset),
			findings: [...outcome.findings, ...change],
			flaggedAnalyses:
				change.length > 0 && isExactStudy(spec) ? otherAnalyses(spec) : outcome.flaggedAnalyses,
			uncompared: [...outcome.uncompared, ...unreadable.map((id) => `job ${id.slice(0, 12)}`)],
		};
	}

	async #try(
		job: Job,
		dataset: RegisteredDataset,
		others: readonly OtherJob[],
		smallestCell: number,
	): Promise<TrialOutcome> {
		const { datasets, limits, starting } = this.#options;
		const study = isExactStudy(job.spec)
			? job.spec
			: { ...summarize(job, dataset), dataset: dataset.name, smallestCell };
		// Without an expression or a marked column there is nothing to find, and the node may be unable to read the columns.
		const isPlain = (one: OtherJob | typeof study) => "columns" in one && !hasExpressions(one);
		const { identifying, features } = dataset.description;
		// Plain programs can still cover different records, because of missing values or their groups.
		const mayDiffer = !("count" in features) && namesColumns(study) && others.some(namesColumns);
		if ([study, ...others].every(isPlain) && identifying === undefined && !mayDiffer) return NO_FINDINGS;

		const predictions = findPredictions(job);
		const model =
			predictions && applyModelAt(job.self, predictions, await starting.fetchPacked(job, predictions));
		const question = { study, others, model, timeoutMs: timeLimitsOf(limits).taskTimeoutMs };
		return datasets.streams.trial(datasets.source(dataset), question, this.#stopping.signal);
	}

	#described(job: Job, dataset: RegisteredDataset, tried: Job): OtherJob {
		const { spec } = job;
		const named = {
			title: nameJob(spec.name, job.jobId),
			isAccepted: job.agreement.ownResponse !== undefined,
		};
		const { review } = this.#options.notes.of(job.jobId);
		const isReviewed =
			named.isAccepted && spec.data.set === dataset.name && review?.edition === editionOf(dataset);
		// A trial computes the outputs of one model. A study of another counts as a summary of the columns that it reads.
		const isComputable = ({ predictions }: ResolvedStudyJob) =>
			predictions === undefined || isSameValue(predictions, findPredictions(tried));
		if (isExactStudy(spec) && isComputable(spec))
			return { ...named, isReviewed, findingKeys: review?.findingKeys, study: spec };
		return { ...named, ...summarize(job, dataset) };
	}

	#failure({ jobId, spec }: Job, error: unknown): TrialOutcome {
		const isExplained = hasCode(error, "study.trial_unfinished");
		// A reader's error can have counts and line numbers, which are for the operator.
		if (!isExplained) this.#options.log.warn({ job: jobId, err: error }, "could not try the job");

		const unexplained = hasCode(error, "data.changed")
			? `the dataset's files have changed. Restore them, or register them with \`althing data extend ${spec.data.set} FILE --replace NUMBER\``
			: "the node's log says why";
		const why = isExplained ? (error as Error).message : unexplained;
		return {
			...NO_FINDINGS,
			findings: [`The trial did not finish: ${why}.`],
			flaggedAnalyses: isExactStudy(spec) ? otherAnalyses(spec) : [],
		};
	}
}

function summarize({ spec, proposal, self: peer }: Job, { description }: RegisteredDataset): Summary {
	const own = shownSchema(spec, { description, peer, submitted: proposal.submitter === peer });
	const { columns, conditions } = traitsOf(spec);
	return { description: own, columns: columns?.(), conditions };
}

function namesColumns(job: object): boolean {
	return "columns" in job && Array.isArray(job.columns) && job.columns.length > 0;
}

function findPredictions({ spec }: Job): ResolvedStudyJob["predictions"] {
	return isExactStudy(spec) ? spec.predictions : undefined;
}

/** Leaves out the analyses that wait for a flagged one's weights anyway, which tells nothing more. */
function ownFlags(study: ResolvedStudyJob, flagged: readonly number[]): number[] {
	return flagged.filter((index, at) => runnableWithout(study, flagged.slice(0, at)).includes(index));
}

/**
 * Returns the analyses that would wait if they came one by one: the flagged ones, and all after the limit on flags.
 * Undefined if those are all or none.
 * @param room how many more flags members may see
 */
function heldOf(study: ResolvedStudyJob, flagged: readonly number[], room: number): number[] | undefined {
	if (flagged.length === 0 || room === 0) return undefined;
	const last = ownFlags(study, flagged)[room - 1] ?? Infinity;
	const rest = runnableWithout(study, flagged).filter((index) => index < last);
	return rest.length === 0 ? undefined : otherAnalyses(study, rest);
}

function reportOf({ findings, uncompared, acceptanceNote }: TrialOutcome, job: Job): LocalTrial {
	const isStudy = isExactStudy(job.spec);
	const noun = isStudy ? "study" : "job";
	const checked = isStudy ? "tried the study on its own records" : "checked the job's cohort and columns";
	// An approval that outlasts the study must cover no finding that was not shown.
	const shown = acceptanceNote === undefined ? findings.slice(0, MAX_SHOWN_FINDINGS) : findings;
	const more = findings.length - shown.length;
	const summary = [
		findings.length === 0
			? `Not flagged: your node ${checked}, and found no warning sign.`
			: `Flagged when your node ${checked}. Only this organization's approvers see why.`,
		findings.length === 0 &&
			holdOf(job).wasHeld &&
			`The ${noun} is still waiting for approval because an earlier trial flagged it.`,
		acceptanceNote,
		uncompared.length > 0 && `It could not be compared with ${uncompared.join(", ")}.`,
	];
	return {
		state: findings.length === 0 ? "clear" : "flagged",
		summary: summary.filter(Boolean).join(" "),
		findings: [...shown, ...(more > 0 ? [`There are ${more} more findings.`] : [])],
	};
}
