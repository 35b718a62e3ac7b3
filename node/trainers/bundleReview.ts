/** Prepares a bundle for the person who approves it: its files, and how they differ from an approved version. */
import type { CodeReview } from "../api/jobs/trainers.ts";
import { type Bundle, visibleText } from "./bundle.ts";

/** The time for all comparisons of one review. Their cost is quadratic, and another member chooses the files. */
const COMPARE_MS = 500;
const CONTEXT_LINES = 3;

/** @param previous the last approved version, if there is one */
export async function reviewedFiles(
	bundle: Bundle,
	previous: Bundle | undefined,
): Promise<CodeReview["files"]> {
	const { structuredPatch } = await import("diff");
	const [before, after] = [textsOf(previous), textsOf(bundle)];
	const untilMs = performance.now() + COMPARE_MS;

	const differenceOf = (old: string, text: string): string => {
		const options = { context: CONTEXT_LINES, timeout: Math.max(1, untilMs - performance.now()) };
		const patch = old && text ? structuredPatch("", "", old, text, "", "", options) : undefined;
		// The whole of both versions is a valid difference too.
		if (patch === undefined) return [...marked("-", old), ...marked("+", text)].join("\n");
		const hunks = patch.hunks.map(({ oldStart, oldLines, newStart, newLines, lines }) =>
			[`@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`, ...lines].join("\n"),
		);
		return hunks.join("\n");
	};

	return [...new Set([...after.keys(), ...before.keys()])].sort().map((path) => {
		const [old, text] = [before.get(path), after.get(path)];
		const change =
			old === text ? "same" : old === undefined ? "added" : text === undefined ? "removed" : "changed";
		return {
			path,
			change,
			sizeBytes: Buffer.byteLength(text ?? ""),
			text: shown(text ?? ""),
			difference: change === "same" ? "" : shown(differenceOf(old ?? "", text ?? "")),
		};
	});
}

function textsOf(bundle: Bundle | undefined): Map<string, string> {
	return new Map(bundle?.files.map(({ path, text }) => [path, text]));
}

function marked(mark: string, text: string): string[] {
	const lines = text === "" ? [] : text.replace(/\n$/, "").split("\n");
	return lines.map((line) => mark + line);
}

/** A bundle has carriage returns only at the ends of lines, where they mean nothing. */
function shown(text: string): string {
	return visibleText(text.replaceAll("\r", ""));
}
