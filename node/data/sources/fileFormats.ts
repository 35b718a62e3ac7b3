/** The formats of a location's text files, as their owner sees them. */
import type { FileFormat } from "../../api/data/fileFormat.ts";
import type { TextFormat } from "../files/textFormat.ts";
import { surplusIn } from "../files/textLayout.ts";
import { type StreamedLocation, textFormatsOf } from "./location.ts";

/** Returns each distinct format once, in the order of the files. SPSS, Stata and SAS leave none to choose. */
export function fileFormatsOf(location: StreamedLocation): FileFormat[] {
	const formats = textFormatsOf(location)
		.filter(({ sheet }) => !sheet?.statistics)
		.map(shownFormat);
	return [...new Map(formats.map((format) => [JSON.stringify(format), format])).values()];
}

function shownFormat(format: TextFormat): FileFormat {
	const { sheet, encoding, separator, blankSeparated, header, headerRow, literalQuotes } = format;
	const traits = [surplusIn(format), literalQuotes && ("literal-quotes" as const)];
	return {
		...(sheet === undefined && { encoding, separator: blankSeparated ? " " : separator }),
		...(header !== "none" && { headerLine: headerRow + 1 }),
		layout: traits.filter((trait) => trait !== undefined),
	};
}
