/** A person column in which no id repeats must not change an exact result. */
import { expect, test } from "vitest";
import { kindOf } from "#src/techniques/study/job/analyses.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { runExact, type Split } from "./harness.ts";
import { periods, SITE } from "./siteFits/tables.ts";

const LOGISTIC = "death ~ age + size";
const SURVIVAL = "Surv(dtime, death) ~ age + chemo";
const TIMES = { time: "dtime", event: "death", by: "size" };
const ANALYSES = [
	{ kind: "aft", formula: SURVIVAL },
	{ kind: "cox", formula: SURVIVAL, times: [1000], proportionalHazardsTest: true },
	{ kind: "cox", formula: SURVIVAL, splitAt: [1000] },
	{ kind: "cox", formula: SURVIVAL, errors: "robust" },
	{ kind: "cumulative_incidence", ...TIMES },
	{ kind: "event_rates", formula: "death ~ size", personTime: "dtime" },
	{ kind: "glm", family: "binomial", formula: LOGISTIC },
	{ kind: "glm", family: "binomial", formula: LOGISTIC, errors: "robust" },
	{ kind: "glm", family: "gaussian", formula: "age ~ nodes + (1 | site())" },
	{ kind: "kaplan_meier", ...TIMES },
	{ kind: "meta_analysis", formula: LOGISTIC },
	{ kind: "meta_analysis", formula: LOGISTIC, errors: "model" },
	{ kind: "meta_analysis", formula: LOGISTIC, errors: "robust" },
	{ kind: "meta_analysis", formula: SURVIVAL },
	{ kind: "model_performance", score: "age", outcome: "death" },
	{ kind: "multinomial", formula: "size ~ age" },
	{ kind: "ordinal", formula: "size ~ age", order: ["<=20", "20-50", ">50"] },
	{ kind: "propensity", name: "treated", formula: "chemo ~ nodes + size" },
	{ kind: "table_one", by: "size", columns: ["age", "nodes"] },
	{ kind: "two_by_two", formula: "death ~ chemo" },
	{ kind: "validation", formula: LOGISTIC },
];

function run(stated: { kind: string }, split: Split): unknown {
	const { setting, tables } = periods(split);
	const kind = kindOf(stated as never);
	const result = runExact(kind.exact(kind.keys.parse(stated) as never, setting), tables);
	return JSON.parse(JSON.stringify(result, (key, value) => (key === "persons" ? undefined : value)));
}

test.each(ANALYSES)("%j is the same with a unique id", { tags: "slow" }, (spec) => {
	expect(run(spec, { persons: [...SITE.keys()] })).toEqual(run(spec, {}));
});

test("these are all kinds", () => {
	expect(new Set(ANALYSES.map(({ kind }) => kind))).toEqual(new Set(Object.keys(KINDS)));
});
