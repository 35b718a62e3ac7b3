/** Creates the federation and admits its members through the admin RPC, as operators would. */
import { AlthingError } from "../crypto/error.ts";
import type { Daemon } from "./daemon.ts";
import { until } from "./deadline.ts";
import type { Reporter } from "./reporter.ts";
import { type FoundedFor, rulesFor } from "./sizing.ts";

const FEDERATION = "demo";
const ADMISSION_TIMEOUT_MS = 180_000;
const LINKS_TIMEOUT_MS = 180_000;

/** The daemons share one machine, so beyond ten of them, a timeout grows with the number of their links. */
const scaled = (timeoutMs: number, members: number): number => timeoutMs * Math.max(1, (members / 10) ** 2);

/** Creates the federation on the first node and admits all the others concurrently. */
export async function foundFederation(
	daemons: readonly Daemon[],
	job: FoundedFor,
	reporter: Reporter,
	signal: AbortSignal,
): Promise<void> {
	const [founder, ...others] = daemons as [Daemon, ...Daemon[]];
	const { id, name } = await founder.client.call("federation.create", {
		name: job.charter?.name ?? FEDERATION,
		rules: rulesFor(daemons.length, job),
	});
	reporter.say(
		"federation.founded",
		`${founder.name} created federation ${name} (${id.slice(0, 12)}) and is inviting the others`,
		{
			organization: founder.name,
			federation: id,
		},
	);
	await Promise.all(
		others.map(async ({ name, client }) => {
			const { ticket } = await founder.client.call("federation.invite", { organization: name });
			await client.call("federation.join", { ticket });
		}),
	);
	// Poll one node at a time, starting with the founder, because polling also loads the nodes.
	for (const daemon of daemons) await untilAdmitted(daemon, daemons.length, signal);
	const { charterVersion, charterHash, quorum, corruption, mayBeDown } = await founder.client.call(
		"federation.show",
		{},
	);
	// One operator runs all the nodes, so the founder's word is enough.
	await Promise.all(others.map(({ client }) => client.call("federation.confirm", { charterHash })));
	reporter.say(
		"federation.complete",
		`All ${daemons.length} are members (charter version ${charterVersion}): f = ${corruption}, quorum ${quorum}, ${mayBeDown} may be down`,
		{ members: daemons.length, charterVersion, corruption, quorum, mayBeDown },
	);
	if (job.corruption !== undefined)
		reporter.say(
			"federation.corruption_lowered",
			`   the charter assumes f = ${job.corruption}, below the default for this size, because the job tolerates no more`,
			{ corruption: job.corruption },
			"faint",
		);
}

async function untilAdmitted(daemon: Daemon, members: number, signal: AbortSignal): Promise<void> {
	let known = "it has not joined a federation yet";
	await until(
		async () => {
			try {
				const view = await daemon.client.call("federation.show", {});
				known = `it is a ${view.standing} and knows ${view.members.length} members`;
				return view.standing === "member" && view.members.length === members ? true : undefined;
			} catch (error) {
				if (error instanceof AlthingError && error.code === "federation.none") return undefined;
				throw error;
			}
		},
		{
			what: `${daemon.name} to be admitted and know all ${members} members`,
			timeoutMs: scaled(ADMISSION_TIMEOUT_MS, members),
			signal,
		},
		() => known,
	);
}

/** Waits until all nodes have discovered each other through the bootstrap address and are connected. */
export async function linkedUp(daemons: readonly Daemon[], signal: AbortSignal): Promise<void> {
	for (const daemon of daemons) {
		let missing: string[] = [];
		await until(
			async () => {
				const { members } = await daemon.client.call("federation.show", {});
				missing = members.filter(({ connected, self }) => !connected && !self).map((m) => m.organization);
				return missing.length === 0 ? true : undefined;
			},
			{
				what: `${daemon.name} to be linked to all members`,
				timeoutMs: scaled(LINKS_TIMEOUT_MS, daemons.length),
				signal,
			},
			() => `it has no link to ${missing.join(", ")}`,
		);
	}
}
