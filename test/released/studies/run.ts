/** Runs a pinned study for all participants in one process, through the states that nodes certify. Only masks are left out. */
import { createHash } from "node:crypto";
import { toHex } from "#crypto/encoding/cbor.ts";
import { addWide, WIDE_BITS } from "#crypto/masking/wideRing.ts";
import { checkSignedJob, resolveSpecification } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { encodeUnitShare } from "#src/jobs/kernel/unitShares.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import { residuesOf } from "#src/privacy/signedSums.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { scanTable } from "#src/techniques/study/contract/scan.ts";
import type { StudyColumn, StudyTable } from "#src/techniques/study/contract/table.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { REVISION, type ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { NoisedRequest } from "#src/techniques/study/rounds/noisedSums.ts";
import { scanUnits } from "#src/techniques/study/rounds/privateSums.ts";
import { Replay } from "#src/techniques/study/rounds/replay.ts";
import { runningIn } from "#src/techniques/study/rounds/studyState.ts";
import { studyTable } from "#src/techniques/study/rounds/studyTable.ts";
import { studies } from "#src/techniques/study/technique.ts";
import type { StudyCase } from "./cases.ts";
import { generateRows, type Layout, seedUniform } from "./tables.ts";

/** What the participants of a study must agree on. The hashes are hexadecimal. */
export interface Outcome {
	readonly planHash: string;
	/** The SHA-256 of the names of every round's sums. */
	readonly sumsHash: string;
	/** The SHA-256 of the final state. */
	readonly stateHash: string;
	readonly answer: StudyAnswer;
}

/** Lists each kind of analysis with each of its privacy mechanisms, such as `glm none`. */
export function listModes(): string[] {
	return Object.entries(KINDS).flatMap(([name, kind]) =>
		(kind.private ? ["none", "distributed_gaussian"] : ["none"]).map((mechanism) => `${name} ${mechanism}`),
	);
}

/**
 * @param description the schema of the dataset, as users write it
 */
export function runCase({ name, job, ...layout }: StudyCase, description: object): Outcome {
	const data = { set: "patients", description: datasetSchemaShape.parse(description) };
	const signed = { name: "pinned", technique: "study", data, ...job, revision: REVISION };
	const spec = resolveSpecification(checkSignedJob(signed)) as ResolvedStudyJob;

	const organizations = layout.sites.map((_, site) => `site-${site}`);
	const participants = organizations.length;
	const who = {
		participants,
		minimumSurvivors: participants,
		corruption: 0,
		organizations,
		largestSize: 512,
	};
	const planned = studies.plan(spec, who);
	const plan = studies.jobPlan(spec, who, planned) as SumPlan;
	const study = studyOf(spec, organizations);
	const tables = buildTables(layout, study.columns);

	const [replay, uniform, sums] = [new Replay(study, planned), seedUniform(1000), createHash("sha256")];
	let state = plan.initialState("job", new Uint8Array(32));
	for (let round = 0; round < plan.rounds; round++) {
		const running = runningIn(state);
		sums.update(JSON.stringify(running.pending));
		const run = replay.at(running);
		const total = new Uint32Array(run.usedWords);
		for (const table of tables) {
			const words = planned.noise
				? Uint32Array.from(run.noised.flatMap((request) => [...encodeWithNoise(request, table, uniform)]))
				: run.contribute(table, total.length).words;
			addInRing(total, words, plan.modulusBits);
		}

		const applied = replay.after(running, total);
		state = applied.state;
		if (applied.finished)
			return {
				planHash: toHex(plan.hash),
				sumsHash: sums.digest("hex"),
				stateHash: createHash("sha256").update(state).digest("hex"),
				answer: plan.answer!(state) as StudyAnswer,
			};
	}
	throw new Error(`The study "${name}" did not finish within its rounds.`);
}

function buildTables(layout: Layout, columns: readonly StudyColumn[]): StudyTable[] {
	return generateRows(layout).map((rows, site) => {
		const starts = rows.flatMap(({ person }, row) => (person === rows[row - 1]?.person ? [] : [row]));
		const personStarts = layout.rowsPerPerson ? Uint32Array.of(...starts, rows.length) : undefined;
		const codesOf = (name: string) => (row: number) => rows[row]![name]!;
		return studyTable({ rows: rows.length, personStarts, codesOf }, columns, site);
	});
}

/** The noise is seeded and does not come from the node's sampler, because participants need not share a sampler. */
function encodeWithNoise(request: NoisedRequest, table: StudyTable, uniform: () => number): Uint32Array {
	const { sigmaLocal, ...share } = request.share;
	const totals = scanTable(scanUnits(request), table);
	const words = encodeUnitShare("study", totals, share, new Noise());
	// This sum of three uniform values has the mean 0 and the variance 1.
	const noise = totals.map(() => Math.round(sigmaLocal! * (2 * (uniform() + uniform() + uniform()) - 3)));
	addInRing(words, residuesOf(noise, share.modulusBits), share.modulusBits);
	return words;
}

function addInRing(total: Uint32Array, words: Uint32Array, bits: number): void {
	if (bits === WIDE_BITS) addWide(total, words);
	else for (const [index, word] of words.entries()) total[index]! += word;
}
