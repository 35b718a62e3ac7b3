/** The keys of job files: one section for each technique in the catalog. */
import type { z } from "zod";
import type { Technique } from "../../src/jobs/technique.ts";
import { slug } from "../markdown.ts";
import { code, paragraphs } from "./format.ts";
import { byTopLevelKey, jsonSchemaOf, type KeyRow, keyRows, keyTable } from "./keys.ts";

/** A top-level key with this many rows gets a heading, and is not repeated for later techniques. */
const LARGE_GROUP = 6;
const SCHEMA_KEY = "data.description";

function rowsOf(schema: z.ZodType): KeyRow[] {
	return keyRows(jsonSchemaOf(schema))
		.filter(({ key }) => !key.startsWith(`${SCHEMA_KEY}.`))
		.map((row) =>
			row.key === SCHEMA_KEY ? { ...row, values: "a [dataset schema](file-keys.md#dataset-schema)" } : row,
		);
}

function titleOf({ name, modelKinds }: Technique): string {
	return modelKinds === undefined ? name : `${name} with model kind ${modelKinds.join(" or ")}`;
}

type Form = readonly [title: string, schema: z.ZodType];

function formsOf(technique: Technique): Form[] {
	const title = titleOf(technique);
	if (technique.forms === undefined) return [[title, technique.schema]];
	return Object.entries(technique.forms).map(([form, schema]) => [`${title} ${form}`, schema]);
}

/** Federated learning comes first, because other sections refer to its keys. A technique precedes its variants. */
function inReadingOrder(techniques: readonly Technique[]): Technique[] {
	const rank = (technique: Technique) =>
		`${technique.name === "federated_learning" ? 0 : 1}${titleOf(technique)}`;
	return techniques.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1));
}

export function techniqueSections(techniques: readonly Technique[]): string {
	/** For each large group of rows, the section that shows it. */
	const shownIn = new Map<string, string>();
	const section = ([title, schema]: Form) => {
		const small: KeyRow[] = [];
		const large: string[] = [];
		for (const [key, rows] of byTopLevelKey(rowsOf(schema))) {
			const earlier = shownIn.get(JSON.stringify(rows));
			if (rows.length < LARGE_GROUP) small.push(...rows);
			else if (earlier !== undefined)
				small.push({ ...rows[0]!, description: `The same keys as for [${earlier}](#${slug(earlier)}).` });
			else {
				shownIn.set(JSON.stringify(rows), title);
				large.push(`### ${code(key)}`, keyTable(rows));
			}
		}
		return paragraphs([`## ${title}`, keyTable(small), ...large]);
	};
	return paragraphs(inReadingOrder(techniques).flatMap(formsOf).map(section));
}
