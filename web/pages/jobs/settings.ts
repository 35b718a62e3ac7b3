/** Flattens a job's specification into a list of settings. */
import { capitalized, type Presentation } from "#src/jobs/results/presentation.ts";

type Spec = Readonly<Record<string, unknown>>;

function isObject(value: unknown): value is Spec {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Flattens nested values to dotted keys. Lists are not flattened. */
function flattened(value: Spec, prefix = ""): [key: string, value: unknown][] {
	return Object.entries(value).flatMap(([key, inner]) =>
		isObject(inner) ? flattened(inner, `${prefix}${key}.`) : [[prefix + key, inner]],
	);
}

/** Returns a job's settings without its schema, which may have thousands of columns. */
export function settingsOf(spec: Spec): Map<string, string> {
	const shown = flattened(spec).filter(([key]) => key !== "name" && !key.startsWith("data.description."));
	shown.sort(([a], [b]) => a.localeCompare(b));
	return new Map(
		shown.map(([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)]),
	);
}

/** Returns a job's cohort and columns in the form that `Facts` takes. */
export function labeledFacts(derivation: Presentation["derivation"] = []): Record<string, string> {
	return Object.fromEntries(derivation.map(({ label, value }) => [capitalized(label), value]));
}

/** Returns the keys on which the jobs differ, with one value per job. */
export function differences(specs: readonly Spec[]): { key: string; values: (string | undefined)[] }[] {
	const all = specs.map(settingsOf);
	return [...new Set(all.flatMap((settings) => [...settings.keys()]))]
		.sort()
		.map((key) => ({ key, values: all.map((settings) => settings.get(key)) }))
		.filter(({ values }) => new Set(values).size > 1);
}
