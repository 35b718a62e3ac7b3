/** A backup of an earlier release's data directory restores, with the results of its finished jobs. */
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { backUp } from "../../node/backup/backup.ts";
import { restore } from "../../node/backup/restore.ts";
import { checkWithPassphrase, verifyBackup } from "../../node/backup/verification.ts";
import { differences, ROUND_STATISTICS, readOnlyAnswers } from "../daemon/readOnlyAnswers.ts";
import { RELEASED_COMMITS } from "./commits.ts";
import { ReleasedOrganizations } from "./organizations.ts";

const NORTH = "north-clinic";
/** The answers that may change if `restore` names this loss. */
const LOST_FIELDS: Readonly<Record<string, RegExp>> = {
	"Own curves": /^job\.curve \.(rounds\.\d+\.site|notes\.0):/,
	"Approvals with a file": /^job\.show \.bucketNames:/,
};

it.each(RELEASED_COMMITS)("restores a backup of %s", { timeout: 600_000 }, async (commit) => {
	const organizations = await ReleasedOrganizations.unpack(commit, [NORTH]);
	onTestFinished(() => organizations.end());
	const [dataDirectory, backup] = [organizations.path(NORTH, "node"), organizations.path(NORTH, "backup")];
	const passphrase = (await readFile(organizations.path(NORTH, "passphrase"), "utf8")).trim();
	const { records } = await checkWithPassphrase(dataDirectory, passphrase);
	// The store is copied as the release wrote it, and so did the release. The first three listed no files.
	await backUp(dataDirectory, backup);
	if (["03bc768", "39eec549", "9350ca2f"].includes(commit)) {
		const path = join(backup, "backup.json");
		const { entries: _, files: __, ...manifest } = JSON.parse(await readFile(path, "utf8"));
		await writeFile(path, JSON.stringify(manifest));
	}

	await organizations.start();
	const { jobs } = await (await organizations.client(NORTH)).call("job.list", {});
	const idsIn = (...states: string[]) => jobs.flatMap(({ id, state }) => (states.includes(state) ? id : []));
	const asked = { job: idsIn("completed"), "job.report format": ["csv"] };
	const answers = async () =>
		readOnlyAnswers(await organizations.client(NORTH), asked, /^(job|model)\.(?!list)/);
	const before = await answers();
	await organizations.stop();
	await rm(dataDirectory, { recursive: true });

	expect((await verifyBackup({ backup, passphrase })).journalRecords).toBe(records);
	const { losses } = await restore({ backup, dataDirectory, passphrase });
	await organizations.start();

	expect(asked.job.length).toBeGreaterThan(1);
	const lost = Object.fromEntries(losses.map(({ subject, advice }) => [subject, advice]));
	const announced = [ROUND_STATISTICS, ...Object.keys(lost).flatMap((subject) => LOST_FIELDS[subject] ?? [])];
	const changed = differences(before, await answers()).filter(
		(line) => !announced.some((one) => one.test(line)),
	);
	// As `restore` says, the first round of the vertical job shows the epsilon of the second.
	const bounded = expect.stringMatching(/history\.0\.epsilonSpent: 2\.716\d* -> 3\.99/);
	expect(changed).toEqual(commit === "39eec549" ? [bounded, bounded] : []);
	expect(Object.keys(lost).filter((subject) => /^(Unknown|Unreadable)/.test(subject))).toEqual([]);
	const interrupted = jobs.find(({ reason, round }) => round > 0 && reason?.includes("Submit it again"))!.id;
	expect(await (await organizations.client(NORTH)).call("job.show", { job: interrupted })).toMatchObject({
		state: "failed",
	});
	const client = await organizations.client(NORTH);
	for (const { id: job, name } of (await client.call("model.list", {})).models)
		expect((await client.call("model.show", { job })).card, name).toContain("was computed by Althing");
});
