/** A backup of an earlier release's data directory restores, with the results of its finished jobs. */
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { backUp } from "../../node/backup/backup.ts";
import { restore } from "../../node/backup/restore.ts";
import { differences, ROUND_STATISTICS, readOnlyAnswers } from "../daemon/readOnlyAnswers.ts";
import { ReleasedOrganizations } from "./organizations.ts";

const NORTH = "north-clinic";

it.each(["03bc768", "39eec549", "9350ca2f"])(
	"restores a backup of %s",
	{ timeout: 600_000 },
	async (commit) => {
		const organizations = await ReleasedOrganizations.unpack(commit, [NORTH]);
		onTestFinished(() => organizations.end());
		const [dataDirectory, backup] = [organizations.path(NORTH, "node"), organizations.path(NORTH, "backup")];
		// The store is copied as the release wrote it, and so did the release, whose manifest had no lists.
		await backUp(dataDirectory, backup);
		const {
			entries: _,
			files: __,
			...manifest
		} = JSON.parse(await readFile(join(backup, "backup.json"), "utf8"));
		await writeFile(join(backup, "backup.json"), JSON.stringify(manifest));

		await organizations.start();
		const { jobs } = await (await organizations.client(NORTH)).call("job.list", {});
		const idsWhere = (isCompleted: boolean) =>
			jobs.flatMap(({ id, state }) => ((state === "completed") === isCompleted ? id : []));
		const asked = { job: idsWhere(true), "job.report format": ["csv"] };
		const answers = async () =>
			readOnlyAnswers(await organizations.client(NORTH), asked, /^(job|model)\.(?!list)/);
		const before = await answers();
		await organizations.stop();
		await rm(dataDirectory, { recursive: true });

		const passphrase = (await readFile(organizations.path(NORTH, "passphrase"), "utf8")).trim();
		const { losses } = await restore({ backup, dataDirectory, passphrase });
		await organizations.start();

		expect(asked.job.length).toBeGreaterThan(1);
		const changed = differences(before, await answers()).filter((line) => !ROUND_STATISTICS.test(line));
		// As `restore` says, the first round of the vertical job shows the epsilon of the second.
		const bounded = expect.stringMatching(/history\.0\.epsilonSpent: 2\.716\d* -> 3\.99/);
		expect(changed).toEqual(commit === "39eec549" ? [bounded, bounded] : []);
		const lost = Object.fromEntries(losses.map(({ subject, advice }) => [subject, advice]));
		expect(Object.keys(lost).filter((subject) => /^(Unknown|Unreadable)/.test(subject))).toEqual([]);
		const [interrupted = ""] = idsWhere(false);
		expect(lost["Unfinished jobs"]).toContain(interrupted.slice(0, 12));
		expect(await (await organizations.client(NORTH)).call("job.show", { job: interrupted })).toMatchObject({
			state: "failed",
		});
	},
);
