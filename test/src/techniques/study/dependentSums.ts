/** Compares each unit's vector within a table with its vector when it is alone. */
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { NoisedSum, PrivateAnalysis } from "#src/techniques/study/contract/analysis.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { type NoisedRequest, noisedRequests } from "#src/techniques/study/rounds/noisedSums.ts";
import { studyTable } from "#src/techniques/study/rounds/studyTable.ts";
import { seededWordsForTests } from "../../privacy/seededWordsForTests.ts";
import { runPrivate } from "./harness.ts";

const ROWS = 600;
const COLUMNS = {
	age: { kind: "number", bounds: [18, 100] },
	months: { kind: "number", bounds: [0, 60] },
	stage: { kind: "number", bounds: [1, 3] },
	day: { kind: "date", bounds: ["1970-01-01", "1970-12-31"] },
	ward: { kind: "category", values: ["a", "b", "c"] },
	smoker: { kind: "yes-no" },
	died: { kind: "yes-no" },
};

/** Codes with gaps, values out of bounds and unlisted categories. */
const CODES = new Map(
	Object.entries({
		age: [10, 110],
		months: [0, 70],
		stage: [1, 4],
		day: [0, 400],
		ward: [-0.2, 3],
		smoker: [0, 2],
		died: [0, 2],
	}).map(([name, [low = 0, high = 0]], seed) => {
		const words = new Uint32Array(ROWS);
		seededWordsForTests(seed + 1)(words);
		return [
			name,
			Array.from(words, (word) =>
				word % 13 === 0 ? Number.NaN : Math.floor(low + ((high - low) * word) / 2 ** 32),
			),
		];
	}),
);

/** Returns a sum as the kernel receives it. */
function asRequested(analysis: PrivateAnalysis<unknown>, sum: NoisedSum): NoisedSum {
	function* steps(): ReturnType<typeof analysis.steps> {
		return yield sum;
	}
	const noise = { scale: 1, coordinateBound: 1, sensitivity: 1, sigmasLocal: [1], mu: 1 };
	const [request] = noisedRequests({ ...analysis, steps }, noise) as Iterable<NoisedRequest>;
	return request!.sum;
}

/** Runs an analysis, and returns the names of the sums in which some unit's vector depends on the other units. */
export function dependentSums(spec: object, unit: string, change = (sum: NoisedSum) => sum): string[] {
	const isByPerson = unit === "person";
	const features = { scale: "none", columns: COLUMNS };
	const job = checkAnyJob({
		name: "ward",
		technique: "study",
		data: { set: "ward", description: { name: "ward", features, ...(isByPerson && { person: "id" }) } },
		privacy: {
			mechanism: "distributed_gaussian",
			epsilon: 20,
			unit,
			...(isByPerson && { rowsPerPerson: 2 }),
		},
		analyses: [spec],
	});
	const { analyses, columns } = studyOf(resolveSpecification(asProposed(job)) as ResolvedStudyJob);
	const analysis = analyses[0]!.analysis as PrivateAnalysis<unknown>;

	// A person has 1, 2 or 3 rows. A unit's table is read from its own codes, which also tests the reading.
	const starts = Uint32Array.from({ length: ROWS + 1 }, (_, row) => row).filter(
		(row) => !isByPerson || [0, 1, 3].includes(row % 6),
	);
	const read = (first: number, personStarts: Uint32Array) => {
		const codesOf = (name: string) => (row: number) => CODES.get(name)![first + row]!;
		return studyTable({ rows: personStarts.at(-1)!, personStarts, codesOf }, columns, 0);
	};
	const whole = read(0, starts);
	const alone = Array.from(starts.subarray(0, 60), (start, i) =>
		read(start, Uint32Array.of(0, starts[i + 1]! - start)),
	);

	const dependent: string[] = [];
	const check = (sum: NoisedSum) => {
		const write = sum.local(whole);
		const differs = alone.some((table, i) => {
			const [among, own] = [new Float64Array(sum.length), new Float64Array(sum.length)];
			write(starts[i]!, starts[i + 1]!, among);
			sum.local(table)(0, table.rows, own);
			return among.some((value, at) => !Object.is(value + 0, own[at]! + 0));
		});
		if (differs) dependent.push(sum.name);
	};
	function* steps(mu: number): ReturnType<typeof analysis.steps> {
		const inner = analysis.steps(mu);
		for (let step = inner.next(); !step.done; step = inner.next(yield step.value))
			check(change(asRequested(analysis, step.value)));
		return undefined;
	}
	runPrivate({ ...analysis, steps }, [whole, whole], { epsilon: 20, seed: 1 });
	return dependent;
}
