/** Probes that run the kernel with and without the first unit, and compare its sums before noise. */
import { sumSample } from "../../src/jobs/kernel/sampleSums.ts";
import { Sampler } from "../../src/jobs/kernel/samples.ts";
import { takeSum } from "../../src/privacy/kernel/custody.ts";
import { encodeCells } from "../../src/privacy/kernel/encodeCells.ts";
import { sumCells } from "../../src/privacy/kernel/sumCells.ts";
import { integersOf, sensitivityOf } from "../../src/privacy/kernel/unitSums.ts";
import { whole } from "../../src/privacy/values.ts";
import type { TallyPasses } from "../../src/techniques/evaluation/passes.ts";
import { tallyRule } from "../../src/techniques/evaluation/tallyRule.ts";
import { parseQuerySpec } from "../../src/techniques/queries/spec.ts";
import { sumRecords } from "../../src/techniques/queries/streamedSums.ts";
import { scanTable } from "../../src/techniques/study/contract/scan.ts";
import { studyOf } from "../../src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "../../src/techniques/study/job/studyJob.ts";
import { scanUnits } from "../../src/techniques/study/rounds/privateSums.ts";
import { type Encoding, StudyRun } from "../../src/techniques/study/rounds/studyRun.ts";
import { studyTable } from "../../src/techniques/study/rounds/studyTable.ts";
import { additiveStatistic } from "../../src/techniques/training/additive/additiveRound.ts";
import { openSite, type PlannedJob, planJob, tableOf } from "../../test/src/jobs/kernel/site.ts";
import { dependentSums } from "../../test/src/techniques/study/dependentSums.ts";
import { dependentPhases } from "../../test/src/techniques/training/additive/dependentPhases.ts";
import { TWO_CLASSES } from "../../test/src/techniques/training/additive/fitting.ts";
import { EVALUATION, PRIVACY, planSum, SET, STUDY, TABLE } from "./sumProbes.ts";

const UNITS = 50;
const GRID = { scale: 1024, coordinateBound: 2 ** 30 };
const ADDITIVE = { model: "additive", privacy: { samplingRate: 1 } };
/** The kernel's made-up rows may be random, so one refusal says little. */
const TRIALS = 40;

/** A sum, and the kernel's bound on a unit's effect. */
interface Bounded {
	readonly values: Float64Array;
	readonly bound: number;
}

export const NEIGHBOR_PROBES = {
	quantiles: async () => {
		const job = planJob(ADDITIVE);
		const knot = job.state.additive!.quantiles[1]!;
		const outcome = await compare((extra) =>
			sumAdditive(job, 0, rowsOf(extra, [knot - 1e-4, 0], [knot + 1e-4, 0])),
		);
		return dependentPhases(TWO_CLASSES).dependent.length > 0
			? `${outcome}, and oneRowAtATime.test.ts fails`
			: outcome;
	},
	gaps: () => {
		const job = planJob({
			...ADDITIVE,
			columns: { a: { kind: "number", bounds: [-1, 1], missing: 0 } },
		});
		const round = job.planned.additive!.schedule.quantiles;
		return compare((extra) => sumAdditive(job, round, [...rowsOf(extra, [-1, 0], [0, 1]), [0.5, 0]]));
	},
	"persons' rows": () => compare(countRows),
	groups: () => compare(tallyGroups),
	"small study": async () => {
		const outcome = await compare(sumStudy);
		return dependentSums(TABLE, "record").length > 0
			? `${outcome}, and oneUnitAtATime.test.ts fails`
			: outcome;
	},
	refusals: compareRefusals,
};

/** @throws the refusal, if every trial has one */
async function compare(sum: (extra: number) => Bounded | Promise<Bounded>, trials = TRIALS): Promise<string> {
	let without: Bounded | undefined;
	try {
		without = await sum(0);
		const { values, bound } = await sum(1);
		const ratio = Math.hypot(...values.map((value, i) => value - without!.values[i]!)) / bound;
		return `${ratio <= 1 ? "harmless" : "leaks"}: a unit moves ${ratio.toFixed(2)} of the bound that is paid for`;
	} catch (error) {
		if (trials > 1) return await compare(sum, trials - 1);
		if (without === undefined) throw error;
		return "leaks one bit: the sum is refused only with the unit";
	}
}

function rowsOf<Row>(extra: number, first: Row, others: Row): Row[] {
	return Array.from({ length: UNITS + extra }, (_, i) => (i < extra ? first : others));
}

function startsOf(sizes: readonly number[]): Uint32Array {
	const starts = new Uint32Array(sizes.length + 1);
	for (const [i, size] of sizes.entries()) starts[i + 1] = starts[i]! + size;
	return starts;
}

async function sumAdditive(
	{ spec, planned, state }: PlannedJob,
	round: number,
	rows: number[][],
): Promise<Bounded> {
	const train = {
		...tableOf(rows.length),
		features: Float32Array.from(rows.flat()),
		labels: new Float32Array(rows.length),
	};
	const sample = new Sampler(spec, { train, streamed: undefined, expectedBatch: 2 * UNITS }).draw();
	const statistic = additiveStatistic({ ...planned.additive!, spec }, state.additive!, round);

	const { totals, bound } = takeSum(
		await sumSample(sample, statistic, { model: planned.model, trainer: {} as never }),
	);
	return { values: whole(totals), bound };
}

function countRows(extra: number): Bounded {
	const personStarts = startsOf(rowsOf(extra, 4, 3));
	const dataset = { ...tableOf(personStarts.at(-1)!), personStarts };
	const spec = parseQuerySpec({ kind: "count", privacy: { ...PRIVACY, rowsPerPerson: 4 } });

	const { integers, l2 } = encodeCells(sumRecords({ dataset, label: { kind: "none" } }, spec), GRID, true);
	return { values: integers, bound: l2 };
}

/** Each person has two rows, and only the first person is in a group. */
function tallyGroups(extra: number): Bounded {
	const { plan } = planSum({
		...EVALUATION,
		evaluation: { privacy: PRIVACY, by: { column: "age", edges: [40, 60, 80] } },
	});
	const rule = tallyRule({ ...(plan.passes as TallyPasses), models: [], site: -1 }, SET);
	const sum = sumCells(
		rule,
		{ outputs: 3, reference: 0, labels: 1, codes: 2, labelCodes: 1 },
		{ reads: ["heldOut"], isByPerson: true },
	);

	const codes = rowsOf(extra, 50, 20).flatMap((age) => [age, 0, age, 0]);
	const labels = new Float64Array(codes.length / 2);
	const outputs = new Float64Array(3 * labels.length).fill(1 / 3);
	sum.add({
		rows: labels.length,
		personStarts: startsOf(rowsOf(extra, 2, 2)),
		fields: { outputs, reference: [], labels, codes, labelCodes: labels },
	});

	const { integers, l2 } = encodeCells(sum.result(), GRID, true);
	return { values: integers, bound: l2 };
}

function sumStudy(extra: number): Bounded {
	const { spec, plan } = planSum(STUDY);
	const study = studyOf(spec as ResolvedStudyJob);
	const [request] = new StudyRun(study, plan.planned as Encoding).noised;
	const rows = 9 + extra;
	const table = studyTable(
		{ rows, personStarts: startsOf(new Array(rows).fill(1)), codesOf: () => () => 70 },
		study.columns,
		0,
	);

	const values = integersOf(scanTable(scanUnits(request!), table), GRID);
	return { values, bound: sensitivityOf(GRID.scale, values.length, 32) };
}

/** Both training sets are within the declared size. */
async function compareRefusals(): Promise<string> {
	const job = planJob({ model: "additive", training: { expectedBatch: undefined } });
	const answers = new Set<string>();
	for (const units of [800, 801]) {
		const site = await openSite(job, { train: tableOf(units), heldOut: tableOf(UNITS) });
		answers.add(
			await site.release(0).then(
				() => "released",
				({ code }) => code,
			),
		);
	}
	return `${answers.size > 1 ? "leaks: one record decides between " : ""}${[...answers].join(" and ")}`;
}
