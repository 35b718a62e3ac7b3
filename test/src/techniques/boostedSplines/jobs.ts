/** Runs whole jobs on this thread, from the files of simulated sites. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { ResolvedSplineJob } from "#src/techniques/boostedSplines/job/splineJob.ts";
import { decodeJobState, readAnswer } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import { planSplines } from "#src/techniques/boostedSplines/rounds/splinePlan.ts";
import { buildInitialState, SplineRounds } from "#src/techniques/boostedSplines/rounds/splineRounds.ts";
import { readWithSides } from "#test/generated/runners/sites.ts";
import { SETTINGS, surveyed, unread } from "#test/node/data/reading.ts";
import { buildClinicSchema, simulateClinic } from "#testnet/simulate/clinicTable.ts";
import { addInRing } from "../study/harness.ts";

export function resolveJob(
	data: object,
	schema: object = buildClinicSchema("clinic"),
	keys: object = {},
): ResolvedSplineJob {
	const job = {
		...keys,
		data: { set: "clinic", ...data },
		model: { kind: "boosted_splines" },
		privacy: { mechanism: "none" },
	};
	return resolveSpecification(
		asProposed(checkAnyJob(job)),
		datasetSchemaShape.parse(schema),
	) as ResolvedSplineJob;
}

export async function loadSites(
	spec: ResolvedSplineJob,
	siteRows: readonly number[],
	schema: object = buildClinicSchema("clinic"),
): Promise<CodedRecords[]> {
	const folder = mkdtempSync(join(tmpdir(), "althing-splines-"));
	const sites: CodedRecords[] = [];
	try {
		for (const [site, rows] of siteRows.entries()) {
			const path = join(folder, `${site}.csv`);
			writeFileSync(path, simulateClinic(rows, site + 1));
			const splitKey = new Uint8Array(32).fill(site);
			const survey = await surveyed(unread(path), datasetSchemaShape.parse(schema), splitKey, "occurrences");
			const { location, split, trainingRows, heldOutRows } = survey;
			const set = { location, split, trainingRows, heldOutRows, splitKey, settings: SETTINGS };
			sites.push(await readWithSides({ ...set, description: spec.data.description }));
		}
	} finally {
		rmSync(folder, { recursive: true });
	}
	return sites;
}

interface RunOptions {
	/** The indices of the sites whose policy withholds their row. */
	readonly withholding?: readonly number[];
	/** Every member loses its memory before each round whose number is a multiple of this. */
	readonly restartEvery?: number;
	/** A state from which to continue. */
	readonly from?: Uint8Array;
}

/**
 * Runs a job among the sites `site0`, `site1` and so on, and checks every round against the plan's bounds.
 * @returns also the first state after the fits, and the totals of the last round that measures the models
 */
export function runJob(spec: ResolvedSplineJob, sites: readonly CodedRecords[], options: RunOptions = {}) {
	const { withholding = [], restartEvery = Number.POSITIVE_INFINITY } = options;
	const organizations = sites.map((_, site) => `site${site}`);
	const participants = sites.length;
	const plan = planSplines(spec, {
		participants,
		corruption: 1,
		minimumSurvivors: participants,
		organizations,
	});
	const start = () => new SplineRounds(spec, plan);
	let members = sites.map(start);
	let fitted: Uint8Array | undefined;
	let lastTotals = new Uint32Array();
	for (let round = 0, state = options.from ?? buildInitialState(spec); ; round++) {
		const { length, phase } = decodeJobState(state);
		expect(length).toBeLessThanOrEqual(plan.length);
		expect(state.length).toBeLessThanOrEqual(plan.stateBytes);
		if (round % restartEvery === 0) members = sites.map(start);
		const sum = new Uint32Array(2 * length);
		for (const [i, member] of members.entries()) {
			const membership = { peer: organizations[i], withholdsRow: withholding.includes(i) };
			addInRing(sum, member.contribute(state, sites[i]!, membership), 64);
		}
		if (phase === "testing") [fitted, lastTotals] = [fitted ?? state, sum];

		const applied = members[0]!.apply(state, sum);
		// A member that keeps the state between rounds agrees with one that has just restarted.
		if (round % 10 === 9) expect(equalBytes(applied.state, start().apply(state, sum).state)).toBe(true);
		if (applied.finished) {
			expect(equalBytes(applied.state, state)).toBe(true);
			return { state, fitted: fitted!, lastTotals, metrics: applied.metrics, answer: readAnswer(state)! };
		}
		state = applied.state;
	}
}
