/**
 * Checks a guess of Windows-1252. A table has few different words, so chardetng takes Polish for Western text if it is
 * told to prefer that, and `Tromsø` for Baltic text if it is not. jschardet errs as often, but on other tables.
 */
import { detect } from "#src/data/chardetng.ts";
import { type Encoding, encodingName } from "#src/data/encodingNames.ts";
import { detectEncoding } from "#src/data/textEncoding.ts";
import { uninterrupted } from "#src/uninterrupted.ts";

const WESTERN = "windows-1252";
/** For each first guess that is checked, the code pages that may replace Windows-1252. */
const RIVALS: Partial<Record<Encoding, readonly Encoding[]>> = {
	[WESTERN]: ["windows-1250", "windows-1254", "windows-1257"],
	// chardetng takes `£10–£20` for Russian.
	ibm866: ["ibm866"],
};
/** A rival needs this lead in jschardet's confidence. Smaller leads are common in Western tables. */
const MIN_LEAD = 0.025;
/** No Western table is expected to give a rival this lead, so chardetng alone cannot overrule it. */
const CLEAR_LEAD = 0.07;

/** Returns the encoding of a table's lines, or two if the libraries contradict each other. */
export async function detectTableEncoding(lines: Buffer): Promise<[Encoding, Encoding?]> {
	const guess = detectEncoding(lines);
	const rivals = RIVALS[guess];
	if (rivals === undefined) return [guess];

	const cells = listCells(lines);
	const { rival, lead } = await findRival(cells, rivals);
	const readAs = (encoding: Encoding) => new TextDecoder(encoding).decode(cells);
	if (lead < MIN_LEAD || readAs(rival) === readAs(WESTERN)) return [WESTERN];

	const unbiased = detectWithoutWesternBias(cells);
	if (readAs(unbiased) === readAs(rival)) return [rival];
	if (readAs(unbiased) === readAs(WESTERN) && lead < CLEAR_LEAD) return [WESTERN];
	return [rival, unbiased];
}

function detectWithoutWesternBias(cells: Buffer): Encoding {
	const guess = encodingName(detect(cells, "com")) as Encoding;
	if (guess !== "iso-8859-2") return guess;
	// A Czech domain makes chardetng prefer Windows-1250, whose `µ` is a letter in ISO-8859-2.
	return encodingName(detect(cells, "cz")) as Encoding;
}

/** Lists the different cells that are not ASCII. Numbers and repeats would dilute jschardet's confidence. */
function listCells(lines: Buffer): Buffer {
	const cells = new Set(lines.toString("latin1").split(/[,;|\t\r\n]/));
	const telling = [...cells].filter((cell) => /[\x80-\xff]/.test(cell));
	return Buffer.from(`, ${telling.join(", ")}, `, "latin1");
}

/** Returns the code page that jschardet finds likeliest, and its lead over Windows-1252. */
async function findRival(cells: Buffer, rivals: readonly Encoding[]) {
	const { chardet } = await uninterrupted(() => import("jschardet"));
	const ranked = chardet
		.detectAll(cells, { includeEncodings: [WESTERN, ...rivals], ignoreThreshold: true })
		.map(({ encoding, confidence }) => ({ name: encodingName(encoding ?? WESTERN) as Encoding, confidence }));
	const western = ranked.find(({ name }) => name === WESTERN);
	return { rival: ranked[0]!.name, lead: ranked[0]!.confidence - (western?.confidence ?? 0) };
}
