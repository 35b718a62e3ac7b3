/** The `.tar.gz`, which anyone can unpack and run without root. */
import { spawnSync } from "node:child_process";
import { basename, dirname, join } from "node:path";
import { isInstalled, run } from "../containers/programs.ts";
import type { Form } from "./form.ts";

export const tar: Form = {
	findMissingTools() {
		const isGnuTar = spawnSync("tar", ["--version"], { encoding: "utf8" }).stdout?.includes("GNU tar");
		return [
			...(isGnuTar ? [] : ["The archive needs GNU tar. Install it as `tar`."]),
			...(isInstalled("gzip") ? [] : ["The archive needs gzip. Install the package of that name."]),
		];
	},

	async build({ directory, modifiedAt, fast, output }) {
		const name = basename(directory);
		await run("tar", [
			"--create",
			"--format=gnu",
			"--sort=name",
			"--owner=0",
			"--group=0",
			"--numeric-owner",
			`--mtime=${modifiedAt.toISOString()}`,
			`--use-compress-program=gzip --no-name ${fast ? "-1" : "-6"}`,
			`--file=${join(output, `${name}.tar.gz`)}`,
			`--directory=${dirname(directory)}`,
			name,
		]);
	},
};
