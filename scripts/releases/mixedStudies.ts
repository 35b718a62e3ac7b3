/** The studies that nodes of two builds must finish together. Each check prints its result, and throws on failure. */
import assert from "node:assert/strict";
import type { StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import { REVISIONS } from "../../src/techniques/study/contract/revisions.ts";
import { KINDS_OF_0_4 } from "../../src/techniques/study/job/released.ts";
import type { Fleet, FleetNode } from "../../test/daemon/fleet.ts";
import { completePinnedStudy, omitSentences } from "../../test/daemon/generatedStudies.ts";
import { STUDY } from "../../test/daemon/rollingUpgrade.ts";

/** The names of pinned studies that each build submits. */
const FROM_BOTH_BUILDS = ["every exact kind", "every private kind"];
/** The builds take turns to submit these. */
const FROM_ONE_BUILD = [
	"exact warnings",
	"exact refusals",
	"exact guards",
	"exact options",
	"a small site",
	"clustered errors",
	"imputation",
	"private warnings",
	"too much noise",
	// The tables overlap, and so share a budget. Once one names its persons, that budget takes no charge per record.
	"exact persons",
	"private persons",
];

export interface Builds {
	readonly earlier: readonly FleetNode[];
	readonly current: readonly FleetNode[];
}

interface Finished {
	readonly isExact: boolean;
	readonly answer: StudyAnswer;
}

/** The current build may add warnings and fields to an answer, and reword it. All else must be what the earlier one shows. */
function requireEqualAnswers({ nodes }: Fleet, builds: Builds, answers: readonly StudyAnswer[]): void {
	const [earlier, current] = [builds.earlier, builds.current].map((ofBuild) => {
		const [first, ...others] = ofBuild.map((node) => answers[nodes.indexOf(node)]);
		for (const answer of others) assert.deepEqual(answer, first);
		return omitSentences(first);
	});
	assert.partialDeepStrictEqual(current, earlier);
}

async function runStudy(fleet: Fleet, builds: Builds, caseName: string, index: number): Promise<Finished> {
	const submitter = (index % 2 === 0 ? builds.earlier : builds.current)[0]!;
	const { revision, isExact, answers } = await completePinnedStudy(
		fleet,
		submitter,
		caseName,
		`study-${index}`,
	);
	requireEqualAnswers(fleet, builds, answers);

	const answer = answers[fleet.nodes.indexOf(builds.earlier[0]!)]!;
	const counts = `${answer.analyses.length} analyses, ${countRefusals(answer)} refused, ${countWarnings(answer)} warnings`;
	console.log(
		`${caseName}, revision ${revision}, from ${submitter.organization}: the same at ${answers.length} nodes (${counts})`,
	);
	return { isExact, answer };
}

function countRefusals({ analyses }: StudyAnswer): number {
	return analyses.filter((analysis) => "refused" in analysis).length;
}

/** The answer lists each refusal among its warnings too. */
function countWarnings(answer: StudyAnswer): number {
	return (answer.warnings?.length ?? 0) - countRefusals(answer);
}

function requireCoverage(finished: readonly Finished[]): void {
	const kinds = finished.flatMap(({ answer }) =>
		answer.analyses.flatMap((one) => ("refused" in one ? [] : one.kind)),
	);
	assert.deepEqual(
		new Set(kinds),
		new Set(KINDS_OF_0_4),
		"Every kind of analysis that both builds run must have a result.",
	);

	for (const [mode, studies] of Map.groupBy(finished, ({ isExact }) => (isExact ? "exact" : "private"))) {
		assert.ok(
			studies.some(({ answer }) => countWarnings(answer) > 0),
			`No ${mode} study has a warning.`,
		);
		assert.ok(
			studies.some(({ answer }) => countRefusals(answer) > 0),
			`No ${mode} study has a refusal.`,
		);
	}
}

/** Runs the pinned studies, each on a dataset of its own. All nodes must certify the same state and show the same numbers. */
export async function finishStudies(fleet: Fleet, builds: Builds): Promise<void> {
	const names = [...FROM_BOTH_BUILDS.flatMap((name) => [name, name]), ...FROM_ONE_BUILD];

	const finished: Finished[] = [];
	for (const [index, name] of names.entries()) finished.push(await runStudy(fleet, builds, name, index));
	requireCoverage(finished);
}

/** A study that requires the newest revision must be refused, with the names of the members that lack it. */
export async function refuseNewestRevision({ earlier, current }: Builds): Promise<void> {
	const revision = REVISIONS.at(-1);
	for (const privacy of [STUDY.privacy, { mechanism: "distributed_gaussian", epsilon: 1 }]) {
		const submitted = current[0]!.call("job.submit", { spec: { ...STUDY, privacy, revision } });
		await assert.rejects(submitted, ({ code, message }: Error & { code: string }) => {
			assert.equal(code, "job.upgrade_needed", message);
			for (const { organization } of earlier)
				assert.ok(message.includes(`${organization} must upgrade`), message);
			for (const { organization } of current) assert.ok(!message.includes(organization), message);
			console.log(`revision ${revision} with the mechanism ${privacy.mechanism} is refused: ${message}`);
			return true;
		});
	}
}
