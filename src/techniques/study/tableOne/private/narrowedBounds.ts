/** The warning that a private Table 1 has narrowed some columns. It is the answer's only record of them. */
import { roundedInterval } from "#src/statistics/presentation/digits.ts";
import type { Finding } from "../../contract/finding.ts";
import { createFinding } from "../../findings/shared.ts";

export function narrowedWarning(
	narrowed: readonly { readonly name: string; readonly window: readonly [number, number] }[],
): Finding {
	const columns = narrowed.map(({ name, window }) => {
		const [low, high] = roundedInterval(window);
		return { column: name, low, high };
	});
	return createFinding("study.narrowed_bounds", { columns });
}
