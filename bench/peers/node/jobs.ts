/**
 * Measures the seconds that new daemons need for the `jobs` benchmark's jobs, either concurrently or one
 * after another.
 */
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { EventFeed, endOf } from "#testnet/eventFeed.ts";
import { withDaemons } from "../../daemons/builtDaemons.ts";
import { DATA, fleetJob, startFleet } from "../../daemons/fleetOfJobs.ts";
import { readSetting, say } from "./measurement.ts";

const { nodes, jobs, rounds, atOnce } = readSetting<
	Record<"nodes" | "jobs" | "rounds", number> & { atOnce: boolean }
>();
const fleet = { rounds, running: jobs };

await withDaemons("jobs", DATA, nodes, async (daemons, signal) => {
	await startFleet(daemons, fleet, signal);
	const ids: string[] = [];
	const completed = new Set<string>();
	const changes = new EventEmitter();
	let failure: string | undefined;
	new EventFeed(daemons, signal).listen(({ name }, event) => {
		failure ??= endOf(event);
		if (event.type === "job.state" && event.data.state === "completed") completed.add(`${name} ${event.job}`);
		changes.emit("change");
	});
	const allComplete = async () => {
		while (failure === undefined && completed.size < nodes * ids.length)
			await once(changes, "change", { signal });
		assert.ifError(failure);
	};

	const beforeMs = performance.now();
	for (let number = 0; number < jobs; number++) {
		const { client } = daemons[number % nodes]!;
		ids.push((await client.call("job.submit", { spec: { ...fleetJob(fleet, number) } })).id);
		if (!atOnce) await allComplete();
	}
	await allComplete();
	const seconds = (performance.now() - beforeMs) / 1000;

	for (const job of ids) {
		const models = await Promise.all(daemons.map(({ client }) => client.call("model.show", { job })));
		assert.equal(new Set(models.map(({ hash }) => hash)).size, 1, `The models of job ${job} differ.`);
	}
	say("result", { seconds });
});
