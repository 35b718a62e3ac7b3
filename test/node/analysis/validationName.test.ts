import { expect, it } from "vitest";
import { nameValidation } from "#node/analysis/evaluation/validationName.ts";
import { jobName } from "#src/jobs/keys/commonKeys.ts";

const QUESTION = { subject: "44da1053ede7-r55", set: "later", isExact: true };

it("names a validation by its model, dataset, privacy and other settings", () => {
	expect(nameValidation(QUESTION, {})).toMatch(/^validate-44da1053ede7-r55-on-later-exact-[0-9a-f]{4}$/);
	expect(nameValidation(QUESTION, { by: "sex" })).not.toBe(nameValidation(QUESTION, {}));
});

it("shortens a long dataset name to fit a job's name", () => {
	const name = nameValidation({ ...QUESTION, set: "x".repeat(63), isExact: false }, {});
	expect(jobName.parse(name)).toMatch(/x-private-[0-9a-f]{4}$/);
});
