/** The memory that a study's plan asks for, against the doubles per row that its matrices were measured to hold. */
import { expect, it } from "vitest";
import { planStudy } from "#src/techniques/study/rounds/studyPlan.ts";
import { jobOf, schemaOf, TABLES } from "./trial/trying.ts";

const TERMS = "~ age + bili + albumin + chol + copper";
const SURVIVAL = `Surv(time, hepato) ${TERMS}`;

it.each([
	[{ kind: "glm", formula: `hepato ${TERMS}`, impute: { copies: 10 } }, 192],
	[{ kind: "cox", formula: SURVIVAL, impute: { copies: 10 } }, 301],
	[{ kind: "validation", formula: SURVIVAL, horizon: 2000 }, 109],
	[{ kind: "glm", formula: "hepato ~ ns(age, df = 12) + ns(bili, df = 12)" }, 29],
])("plans for the copies, folds and terms of %j", (analysis, measured) => {
	const job = jobOf(schemaOf(TABLES.pbc!), { analyses: [analysis] });
	const { valuesPerRow } = planStudy(job, { participants: 10, minimumSurvivors: 10, corruption: 0 });
	expect(valuesPerRow).toBeGreaterThan(measured);
	expect(valuesPerRow).toBeLessThan(3 * measured);
});
