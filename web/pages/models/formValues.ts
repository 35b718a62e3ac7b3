/** Turns the fields of the model page's forms into parameters. They take the same text as the flags of `althing model`. */
import { describeLargeUpload, MAX_UPLOAD_BYTES } from "#node/api/jobs/uploadLimits.ts";
import type { ParamsOf } from "../../rpc/types.ts";
import { parseFormats } from "../files/parseFormats.ts";

type Request = ParamsOf<"upload.validate">;
type Reading = Omit<ParamsOf<"upload.predict">, "job" | "file" | "threshold" | "horizons" | "analysis">;

/** Returns a field's text, or undefined if it is empty or not shown. */
export function readText(form: FormData, name: string): string | undefined {
	return String(form.get(name) ?? "").trim() || undefined;
}

function parseNumbers(text: string, problem: string): number[] {
	const numbers = text.split(",").map((part) => (part.trim() === "" ? Number.NaN : Number(part)));
	if (!numbers.every(Number.isFinite)) throw new Error(problem);
	return numbers;
}

export function readHorizons(form: FormData): number[] | undefined {
	const text = readText(form, "horizons");
	if (text === undefined) return undefined;
	const times = parseNumbers(text, "The horizons must be numbers separated by commas, such as 365,1825.");
	return [...new Set(times)].sort((a, b) => a - b);
}

/** @param columns names that are taken whole, even if they contain a colon or an equals sign */
export function readSubgroups(form: FormData, columns: readonly string[]): Request["by"] {
	const text = readText(form, "by");
	const [, column, mark, rest = ""] = /^([^:=]+)([:=])(.*)$/.exec(text ?? "") ?? [];
	if (column === undefined || columns.includes(text!)) return text;
	if (mark === "=") return { column: column.trim(), categories: rest.split(",").map((one) => one.trim()) };
	const problem = "The subgroup boundaries must be numbers separated by commas, such as age:18,65,100.";
	return { column: column.trim(), edges: parseNumbers(rest, problem) };
}

/** Reads the fields of `ReadingOptions`. The node checks the values. */
export function readFormats(form: FormData): Reading {
	const layout = readText(form, "layout");
	return {
		...parseFormats((key) => readText(form, key)),
		...(layout && { layout: [layout] as Reading["layout"] }),
		...(form.has("unmapped") && { mapping: {} }),
		...(form.has("accept") && { accept: true }),
		encoding: readText(form, "encoding"),
		sheet: readText(form, "sheet"),
	};
}

/** Refuses a large file before reading it. */
export async function readUpload(form: FormData): Promise<Request["file"]> {
	const file = form.get("file") as File;
	if (file.size > MAX_UPLOAD_BYTES) throw new Error(describeLargeUpload(file.name));

	const reader = new FileReader();
	reader.readAsDataURL(file);
	await new Promise((resolve) => reader.addEventListener("loadend", resolve));
	if (reader.error) throw new Error(`${file.name} has changed or cannot be read. Choose it again.`);
	const url = String(reader.result);
	return { name: file.name, base64: url.includes(",") ? url.slice(url.lastIndexOf(",") + 1) : "" };
}
