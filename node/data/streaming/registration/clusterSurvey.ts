/** Checks the labels of cluster columns at registration, where the operator can still correct them. */
import { AlthingError } from "#crypto/error.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { type CellCode, codeOf } from "#src/data/features/cellCodes.ts";
import { clusterLabel } from "#src/data/features/clusterCodes.ts";
import { isClusterColumn, MAX_CLUSTERS, withClusterColumns } from "#src/data/features/clusterColumns.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { describedColumns } from "../../sources/engine/rowNames.ts";
import type { StreamedLocation } from "../../sources/location.ts";
import { textsUntil } from "../../sources/sourceFormats.ts";

/**
 * Returns warnings, which quote no label. It takes one pass if the schema has unlisted clusters.
 * @throws AlthingError `data.bad_clusters` for too many labels, or two that share a code
 */
export async function surveyClusters(
	description: DatasetSchema,
	{ mapping, formats }: StreamedLocation,
	source: RecordSource,
	signal: AbortSignal,
): Promise<string[]> {
	const schema = withClusterColumns(description);
	if (schema === description || source.texts === undefined) return [];

	const header = source.texts.columns;
	const columns = describedColumns(fileSchema(schema, mapping), header, source.name).features.filter(
		({ as }) => isClusterColumn(as),
	);
	const tallies = columns.map(({ place, as }) => {
		const { name } = header[place]!;
		return new LabelTally(
			name,
			codeOf(
				as,
				formats?.find(({ column }) => column === name),
			),
		);
	});
	for await (const chunk of textsUntil(source, signal).chunks(columns.map(({ place }) => place)))
		for (const [at, cells] of chunk.entries()) for (const cell of cells) tallies[at]!.add(normalText(cell));
	return tallies.flatMap((tally) => tally.warnings());
}

class LabelTally {
	readonly #column: string;
	readonly #codeOf: CellCode;
	readonly #spellings = new Set<string>();
	/** By code. */
	readonly #labels = new Map<number, string>();
	#hasGaps = false;

	constructor(column: string, code: CellCode) {
		this.#column = column;
		this.#codeOf = code;
	}

	add(text: string): void {
		if (this.#spellings.has(text)) return;
		const code = this.#codeOf(text);
		if (Number.isNaN(code)) {
			this.#hasGaps = true;
			return;
		}

		const label = clusterLabel(text);
		if ((this.#labels.get(code) ?? label) !== label)
			throw this.#refusal("has two labels with the same hash. Put a letter before every label");
		this.#spellings.add(text);
		this.#labels.set(code, label);
		if (this.#labels.size > MAX_CLUSTERS)
			throw this.#refusal(
				`has more than ${MAX_CLUSTERS} labels. Use larger clusters, or the schema's key \`person\` if they are persons`,
			);
	}

	warnings(): string[] {
		const { size } = this.#labels;
		const alike = new Set(
			Array.from(this.#labels.values(), (label) => caseless(label).replace(/\s+|^0+/g, "")),
		);
		return [
			this.#hasGaps && "has cells without a label. A model that uses it drops those records",
			this.#spellings.size > size && "has whole numbers both with and without .0, which count as one cluster",
			alike.size < size &&
				"has labels that differ only in case, spaces or leading zeros. They count as different clusters, so spell each cluster in one way",
		].flatMap((fault) => (fault ? this.#sentence(fault) : []));
	}

	#sentence(fault: string): string {
		return `The cluster column "${this.#column}" ${fault}.`;
	}

	#refusal(fault: string): AlthingError {
		return new AlthingError("data.bad_clusters", this.#sentence(fault), { column: this.#column });
	}
}
