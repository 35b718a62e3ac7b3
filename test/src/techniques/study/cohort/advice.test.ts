import { expect, it } from "vitest";
import { answerTo, jobOf } from "./visits.ts";

it("names the key levels if a factor looks empty without it", () => {
	const analysis = { kind: "glm", formula: "age ~ factor(edema)", where: "edema < 1" };
	expect(answerTo(jobOf([analysis], { levels: undefined })).analyses).toMatchObject([
		{ refused: { code: "study.empty_level", reason: expect.stringContaining("levels: {edema:") } },
	]);
});

it("says that one row for each person cannot have random intercepts", () => {
	const analysis = { kind: "glm", formula: "bili ~ age + (1 | person)", onePerPerson: { last: "day" } };
	expect(answerTo(jobOf([analysis])).analyses).toMatchObject([
		{ refused: { reason: expect.stringContaining("No person has several complete records") } },
	]);
});
