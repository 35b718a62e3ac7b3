/** Runs the cases whose names contain an argument, or all of them, and prints one line of JSON for each. */
import { CASES } from "./cases.ts";

const wanted = process.argv.slice(2);
for (const [name, run] of Object.entries(CASES)) {
	if (wanted.length > 0 && !wanted.some((part) => name.includes(part))) continue;
	const before = process.cpuUsage();
	const error = await run().then(
		() => undefined,
		(thrown: Error) => thrown.stack,
	);
	const { user, system } = process.cpuUsage(before);
	console.log(JSON.stringify({ name, cpuMs: Math.round((user + system) / 1000), error }));
}
