/** Writes an answer as revisions 1 to 4 certify it: with sentences instead of findings, byte for byte as they were released. */
import { AlthingError } from "#crypto/error.ts";
import type { AnalysisAnswer, StudyAnswer } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import type { ReleasedRevision } from "../contract/revisions.ts";
import { CLUSTER_SENTENCES } from "./sentences/clusters.ts";
import { COHORT_SENTENCES } from "./sentences/cohort.ts";
import { FIT_SENTENCES } from "./sentences/fits.ts";
import { GUARD_SENTENCES } from "./sentences/guards.ts";
import { IMPUTATION_SENTENCES } from "./sentences/imputation.ts";
import { NOISE_SENTENCES } from "./sentences/noise.ts";
import { SITE_SENTENCES } from "./sentences/sites.ts";
import { SURVIVAL_SENTENCES } from "./sentences/survival.ts";
import { TABLE_ONE_SENTENCES } from "./sentences/tableOne.ts";
import { type ReleasedSentences, WORDINGS, type Writer } from "./wording.ts";

const SENTENCES: ReleasedSentences = {
	...GUARD_SENTENCES,
	...CLUSTER_SENTENCES,
	...FIT_SENTENCES,
	...COHORT_SENTENCES,
	...SURVIVAL_SENTENCES,
	...SITE_SENTENCES,
	...TABLE_ONE_SENTENCES,
	...IMPUTATION_SENTENCES,
	...NOISE_SENTENCES,
};

const KINDS: readonly string[] = [
	"cox",
	"cumulative_incidence",
	"glm",
	"kaplan_meier",
	"meta_analysis",
	"propensity",
	"table_one",
	"validation",
];

/** Before revision 4, these findings have no advice, or their own sentence gives it. */
const ADVISED_WITH_ALTERNATIVES: readonly string[] = [
	"study.disclosive/site_term",
	"study.disclosive/random_sites",
	"study.disclosive/no_site",
	"study.separation/sites",
	"study.sites_excluded",
	"study.terms_omitted",
] satisfies (keyof ReleasedSentences)[];

function findKey({ code, facts }: Finding): string {
	return facts.variant === undefined ? code : `${code}/${facts.variant}`;
}

/** A revision has only the warnings and advice with which it was released. */
function isReleased(finding: Finding): boolean {
	return Object.hasOwn(SENTENCES, findKey(finding));
}

/** @throws AlthingError `study.unreleased_finding` */
export function writeReleasedSentence(finding: Finding, revision: ReleasedRevision): string {
	const key = findKey(finding);
	const write = SENTENCES[key as keyof ReleasedSentences] as
		| ((facts: unknown, writer: Writer) => string)
		| undefined;
	if (write === undefined)
		throw new AlthingError(
			"study.unreleased_finding",
			`A study of revision ${revision} cannot report "${key}". Submit it again with revision 5.`,
		);

	const wording = WORDINGS[revision];
	const describe = (other: Finding) => writeReleasedSentence(other, revision);
	const hasAdvice = wording.advisesAlternatives || !ADVISED_WITH_ALTERNATIVES.includes(key);
	const advice = hasAdvice ? (finding.facts.advice ?? []).filter(isReleased) : [];
	return [write(finding.facts, { ...wording, describe }), ...advice.map(describe)].join(" ");
}

/**
 * Returns the answer as JSON. A kind of analysis that no release of these revisions has keeps its findings.
 * @throws AlthingError `study.unreleased_finding`
 */
export function writeReleasedAnswer(answer: StudyAnswer, revision: ReleasedRevision): string {
	const describe = (finding: Finding) => writeReleasedSentence(finding, revision);
	const writeField = (key: string, value: unknown): unknown => {
		if (typeof value !== "object" || value === null) return value;
		if (key === "warnings")
			return (value as Finding[])
				.filter(isReleased)
				.map((one) => ({ code: one.code, message: describe(one) }));
		const finding = value as Finding;
		if (key === "refused" || key === "excluded") return { code: finding.code, reason: describe(finding) };
		return key === "withheld" || key === "caution" || key === "reason" ? describe(finding) : value;
	};
	const analyses = answer.analyses.map(
		(one): AnalysisAnswer => (KINDS.includes(one.kind) ? JSON.parse(JSON.stringify(one, writeField)) : one),
	);

	const warnings = analyses.flatMap((one, index) => {
		if (!KINDS.includes(one.kind)) return [];
		const label = `analyses[${index}] (${one.name ?? one.kind})`;
		if ("refused" in one)
			return [{ code: one.refused.code, message: `${label} was refused: ${one.refused.reason}` }];
		return one.warnings.map(({ code, message }) => ({ code, message: `${label}: ${message}` }));
	});
	const { organizations, rounds } = answer;
	return JSON.stringify({ analyses, organizations, rounds, ...(warnings.length > 0 && { warnings }) });
}
