/**
 * Preloaded into a daemon, so that it speaks the protocol version in the file that `?file=` names. Without that file, the
 * daemon is unchanged.
 */
import { existsSync, readFileSync } from "node:fs";
import { registerHooks } from "node:module";

const file = new URL(import.meta.url).searchParams.get("file") ?? "";

if (existsSync(file)) {
	const version = readFileSync(file, "utf8");
	registerHooks({
		load(url, context, next) {
			const loaded = next(url, context);
			if (!url.includes("/dist/")) return loaded;
			// The bundler inlines the constant.
			const source = String(loaded.source).replace(/(?<=protocolVersion: )\d+/g, version);
			return { ...loaded, source };
		},
	});
}
