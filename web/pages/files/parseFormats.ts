import type { ParamsOf } from "../../rpc/types.ts";

const KEYS = ["decimal", "dateFormat", "missingValues"] as const;
type Formats = Pick<ParamsOf<"data.draft">, (typeof KEYS)[number] | "formats">;

/** Parses fields that take the same text as the flags, such as `-99,999` or `weight=999; age=-1`. */
export function parseFormats(readField: (key: string) => string | undefined): Formats {
	const forAll: Record<string, unknown> = {};
	const byColumn = new Map<string, object>();
	for (const key of KEYS)
		for (const entry of readField(key)?.split(";") ?? []) {
			const equals = entry.lastIndexOf("=");
			const text = entry.slice(equals + 1).trim();
			if (text === "") continue;
			const value = key === "missingValues" ? text.split(",").flatMap((code) => code.trim() || []) : text;
			const column = entry.slice(0, equals).trim();
			if (equals < 0) forAll[key] = value;
			else byColumn.set(column, { ...byColumn.get(column), [key]: value });
		}
	return { ...forAll, ...(byColumn.size > 0 && { formats: Object.fromEntries(byColumn) }) };
}
