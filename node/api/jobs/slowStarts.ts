/** The methods that may wait for a trainer's code to load its records. Clients import this without the server. */

/** A little more than the largest `bundles.startMinutes`, so that this setting ends the wait and names itself. */
export const STARTING_CALL_MS = 25 * 3_600_000;

/** The Python and R clients have the same list. `data.add` answers early, and goes on in the background. */
export const STARTING_METHODS: ReadonlySet<string> = new Set([
	"job.approve",
	"job.check",
	"job.keys",
	"job.plan",
	"job.submit",
	"schedule.add",
	"trainer.check",
	"trainer.trial",
]);
