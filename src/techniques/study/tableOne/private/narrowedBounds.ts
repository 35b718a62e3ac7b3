/** Writes and reads the warning that a private Table 1 has narrowed some columns. It is the answer's only record of them. */
import { roundedInterval } from "#src/statistics/presentation/digits.ts";
import type { Finding, Warning } from "../../contract/finding.ts";
import { createFinding } from "../../findings/shared.ts";
import { readFacts } from "../../released/readAnswer.ts";

export function narrowedWarning(
	narrowed: readonly { readonly name: string; readonly window: readonly [number, number] }[],
): Finding {
	const columns = narrowed.map(({ name, window }) => {
		const [low, high] = roundedInterval(window);
		return { column: name, low, high };
	});
	return createFinding("study.narrowed_bounds", { columns });
}

export function isNarrowed(warnings: readonly Warning[], name: string): boolean {
	const warning = warnings.find(({ code }) => code === "study.narrowed_bounds");
	const columns = warning && readFacts(warning)?.columns;
	return Array.isArray(columns) && columns.some((one) => one?.column === name);
}
