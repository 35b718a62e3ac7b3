/** The mapping and the formats of a dataset, or of each of its deliveries. */
import { isDeepStrictEqual } from "node:util";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import { fileFormatsText, formatsText } from "./formatsText.ts";
import { mappingText } from "./mappingText.ts";

type Reading = Pick<DatasetDetail, "mapping" | "formats" | "fileFormats">;

/** Consecutive deliveries that are read alike share one paragraph. */
export function readingTexts(set: Reading & Pick<DatasetDetail, "deliveries">): string[] {
	const runs: { first: number; last: number; texts: string[] }[] = [];
	for (const { first, last, ...reading } of set.deliveries ?? []) {
		const texts = textsOf(reading);
		if (isDeepStrictEqual(runs.at(-1)?.texts, texts)) runs.at(-1)!.last = last;
		else runs.push({ first, last, texts });
	}
	if (runs.length <= 1) return textsOf(set);

	return runs.map(
		({ texts, ...range }) =>
			`In ${deliveriesText(range)}:\n${texts.join("\n\n") || "No mapping and no formats."}`,
	);
}

function textsOf({ mapping, formats, fileFormats }: Reading): string[] {
	return [
		...(fileFormats ? [fileFormatsText(fileFormats)] : []),
		...(mapping ? [mappingText(mapping)] : []),
		...(formats ? [formatsText(formats)] : []),
	];
}
