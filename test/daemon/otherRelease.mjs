/**
 * Preloaded into a daemon, so that its hello announces another release. The JSON file named in `?file=` holds the fields
 * of `SPOKEN` (protocols/version.ts) to replace. Without that file, the daemon is unchanged.
 */
import { existsSync, readFileSync } from "node:fs";
import { registerHooks } from "node:module";

const file = new URL(import.meta.url).searchParams.get("file") ?? "";

if (existsSync(file)) {
	const fields = readFileSync(file, "utf8");
	registerHooks({
		load(url, context, next) {
			const loaded = next(url, context);
			if (!url.includes("/dist/") || !/\b(const|var) SPOKEN =/.test(loaded.source)) return loaded;
			return { ...loaded, source: `${loaded.source}\nObject.assign(SPOKEN, ${fields});` };
		},
	});
}
