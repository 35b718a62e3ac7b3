/** Packs the data directories of stopped nodes in the layout that test/released/organizations.ts opens. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, renameSync, statSync } from "node:fs";
import { join } from "node:path";
import { Level } from "level";
import type { Fleet } from "#test/daemon/fleet.ts";

const MAX_BYTES = 2_000_000;
/** A node creates these again when it starts. */
const LEFT_OUT = ["daemon.lock", "disk.reserve", "peerstore", "rpc.sock"];

/** Drops the overwritten entries of a store's index, as LevelDB would do later. The journal stays as the node left it. */
async function compactIndex(directory: string): Promise<void> {
	const index = new Level(join(directory, "store/index"), { createIfMissing: false }) as Level & {
		compactRange(from: string, to: string): Promise<void>;
	};
	await index.open();
	await index.compactRange("", "\u{10ffff}");
	await index.close();
}

/** Each organization gets a folder with its data directory `node/`, its `passphrase`, and its CSV files and named tokens. */
export async function packOrganizations({ base, nodes }: Fleet, archive: string): Promise<void> {
	for (const { directory } of nodes) await compactIndex(directory);

	const staging = join(base, "archive");
	const slugs = nodes.map(({ organization, directory, passphraseFile }) => {
		const slug = organization.toLowerCase().replaceAll(" ", "-");
		mkdirSync(join(staging, slug), { recursive: true, mode: 0o700 });
		cpSync(passphraseFile, join(staging, slug, "passphrase"));
		for (const name of readdirSync(directory))
			if (name.endsWith(".csv") || name === "analyst.token")
				renameSync(join(directory, name), join(staging, slug, name));
		renameSync(directory, join(staging, slug, "node"));
		return slug;
	});

	const excluded = LEFT_OUT.map((name) => `--exclude=node/${name}`);
	execFileSync("tar", [
		"-czf",
		archive,
		"--owner=0",
		"--group=0",
		"--numeric-owner",
		...excluded,
		"-C",
		staging,
		...slugs,
	]);
	const { size } = statSync(archive);
	console.log(`packed ${size} bytes`);
	if (size > MAX_BYTES)
		throw new Error(
			`The archive has ${size} bytes, and the limit is ${MAX_BYTES}. Run fewer or shorter jobs.`,
		);
}
