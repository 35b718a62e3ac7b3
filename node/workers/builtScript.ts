/**
 * Returns the URL from which to start a worker script: the source file in a checkout, or the bundle's entry
 * of the same name in `dist/`.
 */
export function builtScript(script: URL): URL {
	if (!import.meta.url.endsWith(".js")) return script;
	const name = script.pathname.slice(script.pathname.lastIndexOf("/") + 1);
	return new URL(`./${name.replace(/\.ts$/, ".js")}`, import.meta.url);
}
