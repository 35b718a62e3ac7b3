/** Drafts the mapping that a file with results such as `> 89` needs before it can be registered. */

import { existsSync } from "node:fs";
import { stringify } from "yaml";
import { isBeyondLimit } from "#src/data/features/numberTexts.ts";
import { normalText } from "#src/data/features/text.ts";
import type { FileLook } from "../../data/describing/fileLook.ts";
import { FILL, type SchemaChoice } from "../../data/describing/proposal.ts";

const ABOUT = `# Replace each ${FILL} with the number to use for that text. This file is not shared.\n`;

/**
 * Returns the mapping's path, beside the schema, or undefined if none is needed. It has no `text` if that file exists,
 * because the operator may have filled it in.
 */
export function limitMapping(
	{ label, person, columns }: SchemaChoice,
	cells: FileLook["cells"],
	schemaPath: string,
): { readonly path: string; readonly text?: string } | undefined {
	const entries = columns.flatMap(({ name, kind, isLenient }) => {
		const isStrict = name === label.column ? label.kind === "number" : kind === "number" && !isLenient;
		if (!isStrict || name === person) return [];
		const limits = [...cells.get(name)!.keys()].map(normalText).filter(isBeyondLimit);
		return limits.length === 0
			? []
			: [[name, { values: new Map(limits.map((text) => [text, FILL])) }] as const];
	});
	if (entries.length === 0) return undefined;

	const path = `${schemaPath.replace(/\.(?:ya?ml|json)$/i, "")}-mapping.yaml`;
	return existsSync(path) ? { path } : { path, text: ABOUT + stringify(new Map(entries)) };
}
