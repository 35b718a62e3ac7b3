/** Finds the targets: each file in `targets/` exports one as `target`, and gives it its name. */
import { readdirSync } from "node:fs";
import type { Target } from "./target.ts";

const FOLDER = new URL("../targets/", import.meta.url);

export const TARGET_NAMES: readonly string[] = readdirSync(FOLDER)
	.filter((file) => file.endsWith(".ts"))
	.map((file) => file.slice(0, -".ts".length))
	.sort();

export async function loadTarget(name: string): Promise<Target<unknown>> {
	return (await import(new URL(`${name}.ts`, FOLDER).href)).target;
}
