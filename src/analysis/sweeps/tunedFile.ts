/** Writes tuned values into a job file, preserving its other keys, their order and its comments. */
import { isScalar, visit } from "yaml";
import { techniqueOf } from "../../catalog/techniques.ts";
import { readYaml } from "../../yaml/read.ts";
import type { SimulatedJob } from "../simulation/simulatedJob.ts";

/**
 * @param text the text of the file that `written` was read from
 * @param heading comment lines for the top of the file
 */
export function tunedFile(
	text: string,
	written: SimulatedJob,
	tuned: SimulatedJob,
	heading: readonly string[],
): string {
	const { document } = readYaml(text, techniqueOf(written).schema, { file: "job", code: "job.invalid_file" });
	// A tuned value may be an anchor that another key refers to.
	visit(document, {
		Alias: (_, alias) => {
			const anchored = alias.resolve(document);
			return isScalar(anchored) ? document.createNode(anchored.value) : undefined;
		},
	});
	for (const section of ["data", "training", "privacy"] as const) {
		const before = new Map(Object.entries(written[section]));
		for (const [key, value] of Object.entries(tuned[section])) {
			if (typeof value !== "number" || value === before.get(key)) continue;
			const node = document.createNode(value);
			node.comment = ` tuned; was ${before.get(key)}`;
			document.setIn([section, key], node);
		}
	}
	return `${heading.map((line) => `# ${line}\n`).join("")}\n${document.toString({ lineWidth: 0 })}`;
}
