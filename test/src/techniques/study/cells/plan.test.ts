import { expect, test } from "vitest";
import { planStudy } from "#src/techniques/study/rounds/studyPlan.ts";
import { finishedStudy } from "../presentation/studies.ts";

test("the plan of a stratified table reserves memory for its cells", { tags: "slow" }, () => {
	const [crude, stratified] = ["cens ~ horTh", "cens ~ horTh + strata(I(age > 50), I(pnodes > 3))"].map(
		(formula) => {
			const { job } = finishedStudy([{ kind: "two_by_two", formula }]);
			return planStudy(job, { participants: 3, corruption: 1, minimumSurvivors: 3 }).valuesPerRow;
		},
	);
	expect(stratified).toBeGreaterThan(crude!);
});
