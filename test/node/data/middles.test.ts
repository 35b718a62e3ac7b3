import { expect, it } from "vitest";
import { schemaFrom } from "#node/data/declarations.ts";
import { checkAnyJob, checkSignedJob, parseAnyJob } from "#src/catalog/specification.ts";

const schemaWith = (missing: unknown) => ({
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 120], missing } } },
});
const jobWith = (missing: unknown) => ({
	name: "visits",
	technique: "federated_learning",
	data: { set: "visits", description: schemaWith(missing) },
	model: { kind: "logistic_regression" },
	privacy: { epsilon: 1, delta: 1e-6 },
});

it("takes `missing: middle` in an inline schema, a submitted job and a job file", () => {
	expect(schemaFrom(schemaWith("middle"))).toEqual(schemaFrom(schemaWith(60)));
	expect(checkAnyJob(jobWith("middle"))).toEqual(checkAnyJob(jobWith(60)));
	expect(parseAnyJob(JSON.stringify(jobWith("middle")), "job")).toEqual(checkAnyJob(jobWith(60)));
});

it("refuses it in a signed job", () => {
	expect(() => checkSignedJob(jobWith("middle"))).toThrow("missing");
});
