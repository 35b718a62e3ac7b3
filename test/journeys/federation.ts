/** The steps that journeys of several organizations share, as in docs/tutorials/three-organizations.md. */
import type { FederationView, JobSummary, PendingRequest } from "../../node/index.ts";
import { selectRows } from "./tables.ts";
import { Terminal } from "./terminal.ts";

const NAMES = ["North", "Harbor", "Lakeside", "Valley"];

/**
 * Founds a federation of three or four. Returns the members' terminals, the founder's first.
 * @param rules changes to the default charter, as YAML
 */
export async function foundFederation({
	size = 3,
	rules = "",
} = {}): Promise<readonly [Terminal, Terminal, Terminal, ...Terminal[]]> {
	const more = NAMES.slice(3, size).map(() => new Terminal());
	const members = [new Terminal(), new Terminal(), new Terminal(), ...more] as const;
	const [founder, ...invited] = members;
	await Promise.all(
		members.map(async (member, place) => {
			await member.run(`init --organization ${NAMES[place]}`);
			await member.start();
		}),
	);

	if (rules) founder.write("rules.yaml", rules);
	await founder.run(`federation create journey${rules && " --rules rules.yaml"}`);
	for (const [place, member] of invited.entries()) {
		member.write("ticket", await founder.run(`federation invite ${NAMES[place + 1]}`));
		await member.run("federation join --ticket-file ticket");
	}
	await approveRequests(founder, invited.length);

	for (const member of invited)
		await member.waitFor("federation show", (view: FederationView) => {
			return view.members.filter(({ connected }) => connected).length === members.length || undefined;
		});
	for (const [place, member] of invited.entries()) {
		const other = invited[(place + 1) % invited.length] as Terminal;
		const hash = await other.waitFor("federation show", (view: FederationView) => view.charterHash);
		await member.run(`federation confirm ${hash}`);
	}
	return members;
}

/** Waits for `count` requests to join or to amend the rules, and approves them. */
export async function approveRequests(member: Terminal, count: number): Promise<void> {
	const ids = await member.waitFor("federation pending", ({ pending }: { pending: PendingRequest[] }) =>
		pending.length === count ? pending.map(({ requestId }) => requestId) : undefined,
	);
	await member.run(`federation approve ${ids.join(" ")}`);
}

/** Deals a table's records to the members in turn. Each registers its part as the dataset `name`. */
export async function registerParts(
	members: readonly Terminal[],
	name: string,
	csv: string,
	schema: string,
): Promise<void> {
	await Promise.all(
		members.map((member, place) => {
			member.write(
				`${name}.csv`,
				selectRows(csv, (row) => row % members.length === place),
			);
			member.write(`${name}.yaml`, schema);
			return member.run(`data add ${name} ${name}.csv --schema ${name}.yaml`);
		}),
	);
}

/** Has each member wait for a job that needs its decision, and approve it. Returns the job's id. */
export async function approveJob(members: readonly Terminal[]): Promise<string> {
	let job = "";
	for (const member of members) {
		job = await member.waitFor(
			"job ls",
			({ jobs }: { jobs: JobSummary[] }) => jobs.find(({ decision }) => decision === "pending")?.id,
		);
		await member.run(`job approve ${job}`);
	}
	return job;
}
