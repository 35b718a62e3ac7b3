/** Proposes a job to a member whose journal waits for space, and prints what the operators see as a line of JSON. */
import { join } from "node:path";
import { realFs } from "../runtime/disk/disk.ts";
import { simulate } from "../runtime/index.ts";
import { buildTraining } from "../runtime/samples.ts";

const GiB = 2 ** 30;
const HALF_RESERVE_BYTES = 4 * 2 ** 20;

const { result } = await simulate({ seed: 1, members: 3, hasTables: true }, async (simulation) => {
	const full = simulation.sites[2]!;
	const resume = () => full.call("job.resume", { job: "0000" }).catch(({ code }) => code);
	full.disk.foreignBytes = GiB;
	realFs.truncateSync(join(full.dataDirectory, "disk.reserve"), HALF_RESERVE_BYTES);
	full.disk.leaveFree(0);

	// Each call is logged, so the journal soon waits for space.
	let isStalled = false;
	await simulation.until(() => {
		for (let calls = 0; calls < 10; calls++)
			void resume().then((code) => {
				isStalled ||= code === "store.disk_full";
			});
		return isStalled;
	}, 60_000);

	const { id: job } = await simulation.sites[0]!.call("job.submit", { spec: buildTraining() });
	await simulation.sleep(30_000);
	const causes = [];
	for (const site of simulation.sites) {
		const cause = (await site.call("job.status", { job })).now?.cause;
		causes.push([cause?.code, cause?.members.map((peer) => peer === full.peer)]);
	}

	full.disk.leaveFree(GiB);
	return { causes, isRefusedWithSpace: (await resume()) === "store.disk_full" };
});
console.log(JSON.stringify(result));
