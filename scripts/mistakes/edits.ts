/** Changes the product's sources in the memory of one process, to prove that a guard or a test notices. */
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";

const ROOT = new URL("../../", import.meta.url);

export interface Edit {
	/** The first `right` in this file becomes `wrong`, in which `$&` stands for it. */
	readonly file: string;
	readonly right: string | RegExp;
	readonly wrong: string;
}

/**
 * Returns the edited sources by their files' URLs.
 * @throws Error if an edit no longer applies
 */
export function applyEdits(name: string, edits: readonly Edit[]): Map<string, string> {
	const sources = new Map<string, string>();
	for (const { file, right, wrong } of edits) {
		const url = new URL(file, ROOT);
		const source = sources.get(url.href) ?? readFileSync(url, "utf8");
		const edited = source.replace(right, wrong);
		if (edited === source) throw new Error(`${file} has changed. Plant "${name}" anew.`);
		sources.set(url.href, edited);
	}
	return sources;
}

/** Makes this process load the edited sources. Call it before they are imported. */
export function plantEdits(name: string, edits: readonly Edit[]): void {
	const sources = applyEdits(name, edits);
	registerHooks({
		load: (url, context, next) => ({
			...next(url, context),
			...(sources.has(url) && { source: sources.get(url) }),
		}),
	});
}
