/** A person column in which no id repeats must not change an exact result. */
import { expect, test } from "vitest";
import { kindOf } from "#src/techniques/study/job/analyses.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { type FilledColumn, runExact, type Split } from "./harness.ts";
import { periods, SITE, sizes } from "./siteFits/tables.ts";
import { numeric } from "./survival/tables.ts";

const ROWS = [...SITE.keys()];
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

function run(stated: { kind: string }, split: Split, ...columns: FilledColumn[]): unknown {
	const { setting, tables } = periods(split, ...columns);
	const kind = kindOf(stated as never);
	const result = runExact(kind.exact(kind.keys.parse(stated) as never, setting), tables);
	return JSON.parse(JSON.stringify(result, (key, value) => (key === "persons" ? undefined : value)));
}

test.each(ANALYSES)("%j is the same with a unique id", { tags: "slow" }, (spec) => {
	expect(run(spec, { persons: ROWS })).toEqual(run(spec, {}));
});

const LEVELS = ["a", "b", "c", "d", "e"];
/** Gives each level but the first so many records. */
const fillLevels = (each: number) =>
	sizes((_, __, row) => LEVELS[row < 4 * each ? 1 + (row % 4) : 0]!, LEVELS);
/** Two levels have seven deaths each. */
const DEATHS = numeric(
	"death",
	1,
	ROWS.map((row) => Number(row < 28 || (row >= 80 && row % 4 > 1))),
);

test.each([
	[{ kind: "table_one", columns: ["size"] }, [fillLevels(7)]],
	[{ kind: "multinomial", formula: "size ~ age" }, [fillLevels(20)]],
	[{ kind: "two_by_two", formula: "death ~ size" }, [fillLevels(50), DEATHS]],
	[{ kind: "event_rates", formula: "death ~ size", personTime: "dtime" }, [fillLevels(50), DEATHS]],
])("%j is the same if only several cells together are large enough", (spec, columns) => {
	expect(run(spec, { persons: ROWS }, ...columns)).toEqual(run(spec, {}, ...columns));
});

test("these are all kinds", () => {
	expect(new Set(ANALYSES.map(({ kind }) => kind))).toEqual(new Set(Object.keys(KINDS)));
});
