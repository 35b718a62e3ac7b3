/** Every protocol has a target, so that a new one cannot stay outside the sweep. */
import { globSync, readFileSync } from "node:fs";
import { sep } from "node:path";
import { expect, test } from "vitest";
import { loadTarget, TARGET_NAMES } from "./harness/targets.ts";

const PROTOCOLS = new URL("../../protocols/", import.meta.url);
const FILES = globSync("**/*.ts", { cwd: PROTOCOLS }).map((file) => file.replaceAll(sep, "/"));
const matching = (pattern: RegExp) =>
	FILES.filter((file) => pattern.test(readFileSync(new URL(file, PROTOCOLS), "utf8")));
const folderOf = (file: string) => file.slice(0, file.lastIndexOf("/"));

const swept = (await Promise.all(TARGET_NAMES.map(loadTarget))).flatMap(({ machines }) => machines);

test("targets name machines that exist", () => {
	expect(swept.filter((file) => !FILES.includes(file))).toEqual([]);
});

test("every state machine has a target", () => {
	const machines = matching(/\bimplements\s+Machine\b/);
	expect(machines).toContain("federation/membership.ts");
	expect(machines.filter((file) => !swept.includes(file))).toEqual([]);
});

test("every folder that defines messages has a target", () => {
	const folders = FILES.filter((file) => file.endsWith("/messages.ts")).map((file) =>
		folderOf(file).replace(/\/wire$/, ""),
	);
	expect(folders).toContain("decision");
	// A machine belongs to the nearest folder above it that defines messages, directly or in wire/.
	const ownerOf = (file: string) =>
		folders
			.filter((folder) => file.startsWith(`${folder}/`))
			.sort()
			.at(-1);
	expect(folders.filter((folder) => !swept.some((file) => ownerOf(file) === folder))).toEqual([]);
});
