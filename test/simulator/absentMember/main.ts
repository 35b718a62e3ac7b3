/** Follows the manual while one of three members is away, and prints what the operators see as a line of JSON. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Site, simulate } from "../runtime/index.ts";
import { awaitEnd, buildCount, buildTraining } from "../runtime/samples.ts";

const NOTICE_MS = 30_000;
const GUIDE = join(import.meta.dirname, "../../../docs/how-to/let-a-member-be-away.md");
const rules = /```yaml\n(.*?)```/s.exec(readFileSync(GUIDE, "utf8"))![1]!;

async function run(site: Site, ...args: string[]): Promise<string> {
	const { stdout, stderr } = await site.cli(...args);
	return (stderr + stdout).replaceAll(/\s+/g, " ");
}

const options = { seed: 1, members: 3, hasTables: true, rules: { jobDefaults: { waitFor: "all" } } };
const { result } = await simulate(options, async (simulation) => {
	const [first, second, third] = simulation.sites as [Site, Site, Site];
	third.contributionMs = NOTICE_MS;
	const { id: job } = await first.call("job.submit", { spec: buildTraining() as never });
	await simulation.sleep(5000);
	third.kill();
	await simulation.sleep(NOTICE_MS);
	const [status, doctor] = [await run(first, "status"), await run(first, "doctor")];

	await run(first, "federation", "amend", "--rules", first.writeFile("rules.yaml", rules), "--yes");
	const amendment = await run(second, "federation", "approve", "amendment", "--wait", "30");
	await simulation.sleep(NOTICE_MS);
	const { id: count } = await first.call("job.submit", { spec: buildCount() as never });
	await awaitEnd(simulation, first, count, 120_000);
	const counted = await run(first, "job", "show", count);

	const { requestId } = await first.call("federation.expel", { peer: third.peer, reason: "Absent." });
	await run(second, "federation", "approve", requestId, "--wait", "30");
	await simulation.sleep(NOTICE_MS);
	await third.start();
	await simulation.sleep(NOTICE_MS);
	const expelled = await run(third, "job", "status", job);
	await third.stop();
	await run(third, "federation", "abandon", "--yes", "--passphrase-file", third.passphraseFile);
	await third.start();
	const abandoned = (await third.call("job.show", { job })).state;

	const backup = join(second.home, "backup");
	await run(second, "backup", backup);
	const copy = simulation.addSite();
	await run(copy, "restore", backup, "--passphrase-file", copy.passphraseFile);
	await copy.start();
	await simulation.sleep(NOTICE_MS);
	const returning = await run(first, "status");
	const { request } = await copy.call("budget.missed", {});
	const approval = await run(first, "federation", "approve", request!.id.slice(0, 12));
	return { status, doctor, amendment, counted, expelled, abandoned, returning, approval };
});
console.log(JSON.stringify(result));
