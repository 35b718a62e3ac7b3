/** Formats log lines for a terminal. Other destinations receive JSON (logger.ts). */
import { createColors } from "./colors.ts";

const colors = createColors(true);
const LEVELS: Readonly<Record<string, string>> = {
	fatal: colors.red("fatal: "),
	error: colors.red("error: "),
	warn: colors.yellow("warning: "),
};
/** Longer values, such as address lists, are truncated so that the message stays visible. */
const MAX_CHARACTERS = 120;

/** Formats one JSON log line as `11:30:02 message (field value, ...)`, in local time. */
export function readable(line: string): string {
	const { level, time, msg, err, ...facts } = JSON.parse(line) as Record<string, unknown>;
	const at = new Date(String(time)).toTimeString().slice(0, 8);
	const details = Object.entries(facts)
		.filter(
			([, value]) => value !== undefined && value !== "" && !(Array.isArray(value) && value.length === 0),
		)
		.map(([name, value]) => `${wordsOf(name)} ${shortened(value)}`);
	const cause =
		err === undefined ? "" : `: ${safe((err as { message?: string }).message ?? JSON.stringify(err))}`;
	const more = details.length === 0 ? "" : colors.dim(` (${details.join(", ")})`);
	return `${colors.dim(at)} ${LEVELS[String(level)] ?? ""}${safe(String(msg ?? ""))}${cause}${more}\n`;
}

/** Converts `journalRecords` to "journal records". */
function wordsOf(name: string): string {
	return name.replace(/[A-Z]+/g, (letters) => ` ${letters.toLowerCase()}`);
}

function shortened(value: unknown): string {
	const text = safe(typeof value === "string" ? value : JSON.stringify(value));
	return text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}…` : text;
}

/**
 * Replaces control characters. Peers choose some of this text, and must not be able to inject terminal
 * escapes.
 */
function safe(text: string): string {
	return text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, "?");
}
