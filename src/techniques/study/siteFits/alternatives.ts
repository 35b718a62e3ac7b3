/** Analyses that keep the sites which a meta-analysis or a validation loses, as lines for a job file. */
import type { ModelType } from "../contract/answer.ts";
import type { ModelKeys } from "./siteModel.ts";

const FIT_KEYS = [
	"weights",
	"offset",
	"errors",
	"ridge",
	"reference",
	"horizon",
	"baseline",
	"where",
	"onePerPerson",
];

/** Returns the same model of the same rows as one fit, whose guards count all sites' records together. */
export function pooledFitText(keys: ModelKeys, type: ModelType): string {
	const stated: Record<string, unknown> = keys;
	return lineOf({
		...(type === "cox" ? { kind: "cox" } : { kind: "glm", family: type }),
		formula: keys.formula,
		...Object.fromEntries(FIT_KEYS.map((key) => [key, stated[key]])),
	});
}

/** Writes YAML. Nested keys are sorted, because every node must write the same text. */
function lineOf(analysis: Record<string, unknown>): string {
	const textOf = (value: unknown) => JSON.stringify(value, Object.keys(value ?? {}).sort());
	const entries = Object.entries(analysis).filter(([, value]) => value !== undefined);
	return `{ ${entries.map(([key, value]) => `${key}: ${textOf(value)}`).join(", ")} }`;
}
