/** A vertical job's disclosure statement names the labels exactly when a participant can read them. */
import { expect, it } from "vitest";
import { hashFields } from "#crypto/primitives/hash.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { exactItems } from "#src/jobs/disclosure.ts";
import { purposeOf, recordsOf } from "#src/techniques/vertical/schedule.ts";
import { federationOf, splitByColumns } from "./columns.ts";
import { orderByKey } from "./orderByKey.ts";

const RECORDS = 569;
const datasets = await splitByColumns("breast-cancer", 3);

function jobWith(privacy: object) {
	return {
		name: "cancer",
		technique: "vertical_learning",
		data: { set: "breast-cancer", records: RECORDS, classes: ["benign", "malignant"] },
		model: { kind: "split_logistic_regression" },
		training: { epochs: 1, batch: 32 },
		privacy,
	};
}

/** The share of training labels that a participant guesses from the signs of the errors in the global state. */
function shareGuessed(job: ReturnType<typeof jobWith>): number {
	const federation = federationOf(job, datasets, 1);
	const { schedule } = federation.plan;
	const { keys, labels } = datasets[2]!;
	const { rows } = orderByKey(keys!, hashFields("job"));
	const guesses: boolean[] = [];
	for (let round = 0; round < schedule.rounds; round++) {
		federation.round(round);
		const step = purposeOf(schedule, round);
		if (step.kind !== "backward") continue;
		const { seed, errors } = federation.state;
		const batch = recordsOf(schedule, seed, { ...step, kind: "forward", part: "train" }, RECORDS);
		for (const [i, row] of batch.entries())
			guesses.push(Number(errors!.values[i]! < 0) === labels[rows[row]!]);
	}
	return guesses.filter(Boolean).length / guesses.length;
}

const exactIds = (job: object) => exactItems(disclosureOf(checkAnyJob(job))).map(({ id }) => id);

it("reveals every label without noise, and says so first", () => {
	const job = jobWith({ mechanism: "none" });
	expect(shareGuessed(job)).toBe(1);
	expect(exactIds(job)[0]).toBe("labels");
});

it("hides labels with noise, and does not list them as exact", () => {
	const job = jobWith({ mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-5 });
	// About 0.52 of 456 guesses: 0.75 is ten standard deviations away.
	expect(shareGuessed(job)).toBeLessThan(0.75);
	expect(exactIds(job)).not.toContain("labels");
});
