/** Prints the states of a query that needs all four members: while one of them is down, and after it has returned. */
import { simulate } from "../runtime/index.ts";
import { awaitEnd, buildCount } from "../runtime/samples.ts";

await simulate({ seed: 1, members: 4, hasTables: true }, async (simulation) => {
	const [first, last] = [simulation.sites[0]!, simulation.sites[3]!];
	await last.stop();
	const spec = { ...buildCount(), aggregation: { minimumSurvivors: 4 }, waitFor: "quorum" };
	const { id } = await first.call("job.submit", { spec: spec as never });
	await simulation.sleep(60_000);
	console.log(JSON.stringify((await first.call("job.show", { job: id })).state));

	await last.start();
	console.log(JSON.stringify((await awaitEnd(simulation, first, id, 300_000))?.state ?? "open"));
});
