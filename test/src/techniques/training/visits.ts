/** A table of visits with several rows per person, and jobs that protect its persons. */
import { datasetSchemaShape } from "#src/data/schema.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { digitsJob, type Overrides } from "./federation.ts";

export const VISITS = datasetSchemaShape.parse({
	name: "visits",
	features: { count: 2, bounds: [-1, 1], scale: "none" },
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	person: "patient",
});

/** CSV lines of persons with 1 to 12 visits, in mixed order. A visit is `ill` if x + y is positive. */
export function visitLines(persons: number): string[] {
	const random = seededRandomForTests(1);
	const lines: string[] = [];
	for (let visit = 0; visit < 12; visit++) {
		for (let person = 0; person < persons; person++) {
			const [x, y] = [2 * random() - 1, 2 * random() - 1];
			if (visit <= person % 12)
				lines.push(`p${person},${x.toFixed(4)},${y.toFixed(4)},${x + y > 0 ? "yes" : "no"}`);
		}
	}
	return lines;
}

export const PER_PERSON = { mechanism: "distributed_gaussian", unit: "person", epsilon: 4, delta: 1e-6 };

export function visitsJob(privacy: object, overrides: Overrides = {}): ResolvedJobSpec {
	return digitsJob({
		data: { set: "visits", description: VISITS },
		model: { kind: "logistic_regression" },
		privacy: { ...PER_PERSON, ...privacy },
		...overrides,
	});
}
