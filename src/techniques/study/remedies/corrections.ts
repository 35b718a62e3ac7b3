/**
 * Finds the step that ends a refusal before approval. Such a refusal depends on public values alone, so this tries small
 * changes until the check passes, and offers only a study that has passed it. A new refusal needs no entry here.
 */
import type { AlthingError } from "#crypto/error.ts";
import { jobName } from "#src/jobs/keys/commonKeys.ts";
import type { Misspelling } from "#src/yaml/nearest.ts";
import { isMapping } from "#src/yaml/schemaForms.ts";
import type { JobKeys, NextStep } from "../contract/finding.ts";
import { MAX_ANALYSES } from "../job/limits.ts";
import { listEdits, listKeys } from "./edits.ts";
import { describeEffects } from "./effects.ts";
import { type Changes, changeKeys, describeChanges, suggestCommand, suggestStudy } from "./nextStep.ts";
import { splitFormula, translateIdiom } from "./repairFormula.ts";
import { checkKeys, correctKey, respell } from "./spelling.ts";

/** Returns why a job would be refused, or undefined. */
export type Check = (job: JobKeys) => Promise<AlthingError | undefined>;

type WrittenStudy = JobKeys & {
	readonly analyses: readonly JobKeys[];
	readonly data: { readonly set: string };
};

interface Attempt {
	readonly job: WrittenStudy;
	/** The analyses as they were written, in the order of the job's. */
	readonly originals: readonly JobKeys[];
	/** What has changed beside them. */
	readonly changes: Changes;
	readonly refusal: AlthingError | undefined;
}

/** Checks a change to the last job. Returns undefined once there have been too many. */
type Try = (job: JobKeys, changes?: Changes, removed?: number) => Promise<Attempt | undefined>;

/** Bounds the work for one request. Most checks fail before the job is planned, which is the slow part. */
const MAX_CHECKS = 100;

const OF_DATASETS = [
	"job.unknown_data",
	"job.schemas_differ",
	"job.too_few_parties",
	"policy.no_data",
	"policy.data",
	"policy.other_description",
];
const OF_RECORDS = ["policy.few_records", "policy.many_records", "policy.memory"];

/**
 * @param written a job as its submitter wrote it, which may be of any technique or malformed
 * @returns undefined unless it is a study that names its dataset and its analyses
 */
export async function correctStudy(
	written: JobKeys,
	refusal: AlthingError,
	check: Check,
): Promise<NextStep | undefined> {
	// The refusal of a revision already says what to do.
	if (!isStudy(written) || refusal.facts.key === "revision") return undefined;

	let checks = 0;
	let last: Attempt = { job: written, originals: written.analyses, changes: [], refusal };
	const attempt: Try = async (job, changes = [], removed = undefined) => {
		if (checks++ >= MAX_CHECKS) return undefined;
		const { analyses } = job as WrittenStudy;
		// Later changes are described against the first formula that can be read.
		const originals = last.originals
			.filter((_, index) => index !== removed)
			.map((one, index) => (hasMalformedFormula(one) ? { ...one, formula: analyses[index]!.formula } : one));
		return {
			job: job as WrittenStudy,
			originals,
			changes: [...last.changes, ...changes],
			refusal: await check(job),
		};
	};

	while (last.refusal !== undefined) {
		const next = await correctOnce(last.job, last.refusal, attempt);
		if (next === undefined) return suggestHelp(refusal, written.data.set);
		last = next;
	}

	const { job, originals } = last;
	const changes = [
		...(written.analyses.some(hasMalformedFormula) ? ["with the formula's syntax corrected"] : []),
		...last.changes,
		...job.analyses.flatMap((one, index) => describeChanges(originals[index]!, one)),
	];
	const changed = job.analyses.filter((one) => !written.analyses.includes(one));
	const isAlone =
		changed.length === 1 &&
		job.analyses.length === written.analyses.length &&
		Object.keys(written).every((key) => key === "analyses" || job[key] === written[key]);
	return suggestStudy(job, changes, isAlone ? changed[0] : undefined);
}

function isStudy(job: JobKeys): job is WrittenStudy {
	const { technique, data, analyses } = job;
	const hasDataset = isMapping(data) && jobName.safeParse(data.set).success;
	const hasAnalyses = Array.isArray(analyses) && analyses.length <= MAX_ANALYSES && analyses.every(isMapping);
	return technique === "study" && hasDataset && hasAnalyses;
}

function hasMalformedFormula({ formula }: JobKeys): boolean {
	return typeof formula === "string" && splitFormula(formula) === undefined;
}

function suggestHelp({ code }: AlthingError, dataset: string): NextStep {
	if (OF_DATASETS.includes(code)) return suggestCommand("data.offers", dataset);
	if (code.startsWith("budget.")) return suggestCommand("budget.show", dataset);
	const isOfRules = /^(policy|federation)\./.test(code) && !OF_RECORDS.includes(code);
	return suggestCommand(isOfRules ? "federation.show" : "data.schema", dataset);
}

/** Removes one cause of refusal. */
async function correctOnce(
	job: WrittenStudy,
	refusal: AlthingError,
	attempt: Try,
): Promise<Attempt | undefined> {
	const withAnalysis = (index: number, analysis: JobKeys) => ({
		...job,
		analyses: job.analyses.with(index, analysis),
	});
	const respellTo = (index: number, analysis: JobKeys) => attempt(withAnalysis(index, analysis));
	const replace = (index: number, analysis: JobKeys) =>
		attempt(withAnalysis(index, analysis), describeEffects(job.analyses[index]!, analysis));

	for (const [index, analysis] of job.analyses.entries()) {
		const issue = checkKeys(analysis);
		if (issue === undefined) continue;
		const corrected = correctKey(analysis, issue, listKeys(analysis.kind));
		if (corrected === undefined) return undefined;
		const dropsKey = Object.keys(corrected).length < Object.keys(analysis).length;
		return dropsKey ? replace(index, corrected) : respellTo(index, corrected);
	}

	const index = findAnalysis(refusal);
	if (index === undefined) return correctJob(job, refusal, attempt);
	const analysis = job.analyses[index]!;
	const { misspelling, position } = readFacts(refusal);
	// Without a similar name, only the user knows which one was meant.
	if (misspelling !== undefined) {
		const corrected = correctSpelling(analysis, misspelling) as JobKeys | undefined;
		return corrected && respellTo(index, corrected);
	}

	const formula =
		position && typeof analysis.formula === "string" && translateIdiom(analysis.formula, position);
	if (formula) return replace(index, { ...analysis, formula });

	let partly: Attempt | undefined;
	for (const edit of listEdits(analysis, position)) {
		const tried = await replace(index, edit.analysis);
		if (tried === undefined) return undefined;
		if (isCured(tried, index)) return tried;
		const isOther = JSON.stringify(tried.refusal?.facts) !== JSON.stringify(refusal.facts);
		if (edit.isRemoval && isOther) partly ??= tried;
	}
	return partly ?? correctMode(job, index, attempt);
}

function isCured({ refusal }: Attempt, index: number): boolean {
	return refusal === undefined || findAnalysis(refusal) !== index;
}

/** Corrects the keys beside the analyses. A condition or a derived column is never left out. */
async function correctJob(
	job: WrittenStudy,
	refusal: AlthingError,
	attempt: Try,
): Promise<Attempt | undefined> {
	const [key = ""] = String(refusal.facts.key).split(".");
	const { misspelling } = readFacts(refusal);
	const corrected = misspelling && correctSpelling(job[key], misspelling);
	if (corrected)
		return attempt({ ...job, [key]: corrected }, [
			`with "${misspelling.meant}" in place of "${misspelling.written}"`,
		]);
	if (key !== "labels" || !(key in job)) return undefined;
	const { labels, change } = dropLabel(job.labels, refusal.facts);
	return attempt(changeKeys(job, { labels }), [change]);
}

/** Removes only the label, or the level's label, that a refusal is about. */
function dropLabel(
	given: unknown,
	facts: AlthingError["facts"],
): { labels: JobKeys | undefined; change: string } {
	// The job's schema reports a path, in which a column's name may have dots.
	const isAtPath = (name: string) => `${facts.key}.`.startsWith(`labels.${name}.`);
	const names = isMapping(given) ? Object.keys(given).sort((one, other) => other.length - one.length) : [];
	const name = names.find((one) => (facts.label === undefined ? isAtPath(one) : one === facts.label));
	if (!isMapping(given) || name === undefined) return { labels: undefined, change: "without `labels`" };

	const own = given[name];
	if (typeof facts.level === "string" && isMapping(own) && isMapping(own.levels)) {
		const levels = changeKeys(own.levels, { [facts.level]: undefined });
		const change = `without the label of the level "${facts.level}" of ${name}`;
		return { labels: { ...given, [name]: { ...own, levels } }, change };
	}
	const labels = names.length > 1 ? changeKeys(given, { [name]: undefined }) : undefined;
	return { labels, change: `without the label of ${name}` };
}

/** A private study keeps its guarantee if it can. Exact results are offered last, and the purpose says what they give up. */
async function correctMode(job: WrittenStudy, index: number, attempt: Try): Promise<Attempt | undefined> {
	if (!isMapping(job.privacy) || job.privacy.mechanism === "none") return undefined;
	const exact = await attempt({ ...job, privacy: { mechanism: "none" } }, [
		"with exact results, which have no differential privacy",
	]);
	if (exact === undefined || !isCured(exact, index)) return undefined;
	if (job.analyses.length === 1) return exact;

	const { name, kind } = job.analyses[index]!;
	return attempt(
		{ ...job, analyses: job.analyses.toSpliced(index, 1) },
		[`without the analysis ${name ?? kind}`],
		index,
	);
}

function correctSpelling(value: unknown, { written, meant }: Misspelling): unknown {
	const corrected = meant === undefined ? value : respell(value, written, meant);
	return JSON.stringify(corrected) === JSON.stringify(value) ? undefined : corrected;
}

/** Returns the index of the analysis that a refusal is about. */
function findAnalysis({ facts }: AlthingError): number | undefined {
	const [section, index] = String(facts.key).split(".");
	if (section === "analyses" && index !== undefined) return Number(index);
	return (facts.analysis as { index: number } | undefined)?.index;
}

/** Collects the facts of an error and of those that caused it. */
function readFacts(error: unknown): { misspelling?: Misspelling; position?: number } {
	const { facts, cause } = error as Partial<AlthingError>;
	return { ...(cause ? readFacts(cause) : {}), ...facts };
}
