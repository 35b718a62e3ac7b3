/** Fills one node's disk during a training, and prints what its operator sees as a line of JSON. */
import { join } from "node:path";
import { realFs } from "../runtime/disk/disk.ts";
import { simulate } from "../runtime/index.ts";
import { awaitEnd, DATASET } from "../runtime/samples.ts";

const GiB = 2 ** 30;
const HALF_RESERVE_BYTES = 4 * 2 ** 20;
const TRAINING = {
	name: "training",
	technique: "differential_privacy",
	data: { set: DATASET },
	model: { kind: "logistic_regression" },
	training: { rounds: 10 },
	privacy: { epsilon: 0.5 },
};

const { result } = await simulate({ seed: 1, members: 2, hasTables: true }, async (simulation) => {
	const site = simulation.sites[0]!;
	// The reserve of a small disk would shrink, which frees space.
	const otherFile = join(site.disk.folder, "other");
	realFs.closeSync(realFs.openSync(otherFile, "w"));
	realFs.truncateSync(otherFile, GiB);
	const { view: token } = await site.call("token.create", { name: "leaked", role: "auditor" });
	// The disk fills up in the middle of a round, which the stopping run still finishes.
	const { timeTask } = site;
	site.timeTask = (started) => {
		if (Object(started.task).name === "apply") {
			site.disk.leaveFree(0);
			site.timeTask = timeTask;
		}
		return timeTask(started);
	};
	const { id: job } = await site.call("job.submit", { spec: TRAINING });
	await simulation.sleep(3000);

	site.disk.leaveFree(0);
	const revocation = await site.call("token.revoke", { id: token.id }).then(
		() => "revoked",
		(error) => error.code,
	);

	// Each call is logged, so the journal soon waits for space.
	realFs.truncateSync(join(site.dataDirectory, "disk.reserve"), HALF_RESERVE_BYTES);
	site.disk.leaveFree(0);
	let refusal: string | undefined;
	await simulation.until(() => {
		for (let calls = 0; calls < 10; calls++)
			site.call("job.resume", { job: "0000" }).catch(({ code }) => {
				if (code === "store.disk_full") refusal = code;
			});
		return refusal;
	}, 60_000);
	const backup = await site.cli("backup", join(site.home, "backup"));
	const freeing = await site.cli("disk", "free", "--older-than", "0", "--yes");

	site.disk.leaveFree(GiB);
	const warnings = new Set<boolean>();
	for (let looks = 0; looks < 40; looks++) {
		const { diskFull } = await site.call("node.status", {});
		if ((await site.call("job.status", { job })).now?.cause?.code !== "disk_full") break;
		warnings.add(diskFull !== undefined);
		await simulation.sleep(500);
	}
	return {
		revocation,
		refusal,
		backup: backup.stdout + backup.stderr,
		freeingExit: freeing.exit,
		warnsWhilePaused: [...warnings],
		end: (await awaitEnd(simulation, site, job, 120_000))?.state,
		warnsAfterward: "diskFull" in (await site.call("node.status", {})),
		exits: site.exits.length,
	};
});
console.log(JSON.stringify(result));
