/** Tries an exact job on this organization's records. README.md says what it finds, and what it cannot. */
import { hasCode } from "#crypto/error.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { RegisteredSchema } from "#src/data/schema.ts";
import { closing } from "#src/resources.ts";
import type { StudySetting } from "../contract/table.ts";
import { blocksOf, type Reading } from "../passes/blocks.ts";
import { findWaiting } from "./attribution.ts";
import { checkStudy } from "./checks.ts";
import { acceptanceNote, describeFindings, type Exposure, type Finding } from "./findings.ts";
import { TooManyValues, unfinished } from "./limits.ts";
import { TrialMemory } from "./memory.ts";
import { settingFor, triedStudy, triedSummary } from "./parts.ts";
import { hasExpressions, type TrialOutcome, type TrialQuestion } from "./question.ts";
import type { Reader } from "./records.ts";
import { findingKeys, replayReviews } from "./reviews.ts";

/** Opens the records under the registered schema, for one pass. */
type Open = (signal: AbortSignal) => Promise<RecordSource>;

interface TrialOptions extends Reading {
	/** That of the dataset's earlier trials. */
	readonly memory?: TrialMemory;
	/** Changes whenever the records do. Without one, they are read again and compared. */
	readonly edition?: string | undefined;
}

/** @throws AlthingError `study.trial_unfinished` with a clause that says why, or `data.*` */
export async function tryStudy(
	question: TrialQuestion,
	open: Open,
	{ memory = new TrialMemory(), edition, ...reading }: TrialOptions,
): Promise<TrialOutcome> {
	const schema = findRegisteredSchema(question);
	const timed = timedReader(open, settingFor(schema), reading, question.timeoutMs);
	const { hasMeasured } = memory;
	try {
		return await tryWith(question, timed, memory, edition);
	} catch (error) {
		if (!hasMeasured || !(error instanceof TooManyValues)) throw error;
		// The values of jobs that are no longer compared may have taken the room.
		memory.forgetMeasured();
		return tryWith(question, timed, memory, edition);
	}
}

async function tryWith(
	question: TrialQuestion,
	timed: Omit<Reader, "needed">,
	memory: TrialMemory,
	edition: string | undefined,
): Promise<TrialOutcome> {
	const schema = findRegisteredSchema(question);
	const asked = question.study;
	const isStudy = "analyses" in asked;
	const study = isStudy
		? triedStudy(asked)
		: triedSummary(asked, { ...settingFor(asked.description), smallestCell: asked.smallestCell });
	const compared = memory.compile(question.others, schema);
	const others = compared.flatMap(({ tried }) => tried ?? []);
	const jobs = [study, ...others];
	const reader = { ...timed, needed: new Set(jobs.flatMap(({ needed }) => [...needed])) };
	reader.requireTime();
	const dataset = { ...(await memory.recall(schema, edition, jobs, reader)), schema, reader };

	let replayed: Promise<Exposure[]> | undefined;
	const accepted = () => {
		replayed ??= replayReviews(compared, dataset);
		return replayed;
	};
	const checked = await checkStudy(study, others, dataset, accepted);
	const { census, identifying } = checked;
	const findings =
		isStudy || hasExpressions(asked) ? checked.findings : checked.findings.filter(isAboutOtherJob);

	// An approval covers what a replay finds, so a job that still waits must not hide any of that.
	const isLasting = isStudy && findings.length > 0;
	const settled = compared.flatMap(({ other, tried }) => (other.isAccepted && tried) || []);
	const hidden =
		isLasting && settled.length < others.length
			? (await checkStudy(study, settled, dataset, accepted)).findings
			: [];
	const texts = [...new Set(identifying), ...describeFindings([...findings, ...hidden], census)];

	const isClear = async (analyses: readonly number[]) => {
		const parts = study.parts.filter(({ place }) => analyses.includes(place));
		try {
			reader.requireTime();
			const some = await checkStudy({ ...study, parts }, others, dataset, accepted);
			return some.identifying.length + some.findings.length === 0;
		} catch (error) {
			// These analyses then wait too, and the approver still gets the findings.
			if (hasCode(error, "study.trial_unfinished")) return false;
			throw error;
		}
	};
	return {
		findings: texts,
		flaggedAnalyses: isStudy && texts.length > 0 ? await findWaiting(asked, isClear) : [],
		...(isLasting && {
			acceptanceNote: acceptanceNote(study.setting.hasPersons),
			findingKeys: findingKeys([...hidden, ...findings]),
		}),
		uncompared: compared.flatMap(({ other, tried }) => (tried ? [] : other.title)),
	};
}

function findRegisteredSchema({ study }: TrialQuestion): RegisteredSchema {
	return registeredSchemaOf("analyses" in study ? study.data.description : study.description);
}

/**
 * Whether a finding of a job without expressions comes from a comparison with another job. Its submitter has not
 * chosen a registered column's outlier or missing values, and nearly every wide table has some.
 */
function isAboutOtherJob(finding: Finding): boolean {
	if (finding.facts.code === "small_set") return false;
	return !finding.values?.every((value) => value.part.isNew);
}

function timedReader(
	open: Open,
	setting: StudySetting,
	reading: Reading,
	timeoutMs: number,
): Omit<Reader, "needed"> {
	const deadlineMs = performance.now() + timeoutMs;
	const late = unfinished(`it took more than ${timeoutMs / 1000} seconds (jobs.taskSeconds)`);
	// The timer ends a reader that yields nothing for a long time, but cannot fire during a computation.
	const timeout = AbortSignal.timeout(timeoutMs);
	const signal = reading.signal ? AbortSignal.any([reading.signal, timeout]) : timeout;

	return {
		requireTime() {
			if (performance.now() > deadlineMs) throw late;
		},
		async *blocks() {
			await using source = closing(await open(signal));
			try {
				yield* blocksOf(source, { setting, columns: setting.columns, analyses: [] }, 0, {
					...reading,
					signal,
				});
			} catch (error) {
				throw timeout.aborted ? late : error;
			}
		},
	};
}
