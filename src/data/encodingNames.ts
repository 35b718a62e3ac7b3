/** The encodings in which a text file can be read, by their names in the WHATWG Encoding Standard. */

export const ENCODINGS = [
	...(["utf-8", "utf-16le", "utf-16be"] as const),
	...(["windows-874", "windows-1250", "windows-1251", "windows-1252", "windows-1253"] as const),
	...(["windows-1254", "windows-1255", "windows-1256", "windows-1257", "windows-1258"] as const),
	...(["iso-8859-2", "iso-8859-3", "iso-8859-4", "iso-8859-5", "iso-8859-6", "iso-8859-7"] as const),
	...(["iso-8859-8", "iso-8859-8-i", "iso-8859-10", "iso-8859-13", "iso-8859-14", "iso-8859-15"] as const),
	...(["iso-8859-16", "ibm866", "koi8-r", "koi8-u", "macintosh", "x-mac-cyrillic"] as const),
	...(["shift_jis", "euc-jp", "iso-2022-jp", "gbk", "gb18030", "big5", "euc-kr"] as const),
] as const;
export type Encoding = (typeof ENCODINGS)[number];

/** The names that Python and R use, where the standard lacks them. */
const ALIASES: ReadonlyMap<string, Encoding> = new Map([
	["cp874", "windows-874"],
	["cp932", "shift_jis"],
	["cp936", "gbk"],
	["cp949", "euc-kr"],
	["cp950", "big5"],
	["latin-1", "windows-1252"],
	["utf-8-sig", "utf-8"],
]);

/** Returns the name for any label of an encoding, such as `cp1250`. An unknown label stays as it is. */
export function encodingName(label: string): string {
	try {
		return ALIASES.get(label.toLowerCase()) ?? new TextDecoder(label).encoding;
	} catch {
		return label;
	}
}

/** Whether an encoding is none of Unicode's, so that its bytes cannot prove it. */
export function isCodePage(encoding: Encoding | undefined): encoding is Encoding {
	return encoding !== undefined && !encoding.startsWith("utf-");
}

/** Whether a byte of a letter can equal an ASCII character, such as a separator. Such a text is scanned decoded. */
export function hidesAscii(encoding: Encoding): boolean {
	return /^(?:utf-16|shift_jis|euc-|iso-2022|gb|big5)/.test(encoding);
}

/** Returns the name that a message shows, such as `Windows-1250`. */
export function encodingTitle(encoding: Encoding): string {
	if (encoding.startsWith("utf-16")) return "UTF-16";
	return encoding.startsWith("windows") ? `W${encoding.slice(1)}` : encoding.toUpperCase();
}
