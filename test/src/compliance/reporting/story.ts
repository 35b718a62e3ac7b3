/** Logs for tests of registers and reports: one entry a day, from 1 January 2026 on. */
import type { Entry, NewEntry } from "#src/audit/entry.ts";

export const hashOf = (name: string) => Buffer.from(name.padEnd(32)).toString("hex");

export function logOf(told: readonly NewEntry[], organization = "Ward A"): Entry[] {
	const node = {
		software: "althing",
		peer: "a",
		organization,
		configuration: {},
		configurationHash: hashOf(""),
		afterCrash: false,
	};
	const entries: NewEntry[] = [
		{ type: "log.began", facts: { earlierRecords: 0 } },
		{ type: "node.started", facts: node },
		...told,
	];
	return entries.map((entry, index) => ({
		...entry,
		index,
		time: new Date(Date.UTC(2026, 0, 1 + index)).toISOString(),
		salt: "AAAA",
	}));
}

export function added(dataset: string, account = dataset): NewEntry {
	return {
		type: "data.added",
		dataset,
		facts: { columns: ["age"], recordsAtMost: 600, account, safeHarbor: false },
	};
}

/** A finished job with Ward B, whose model has the hash of the job's name. @param start name of the model it goes on from */
export function trained(job: string, dataset: string, start?: string): NewEntry[] {
	const submitter = { peer: "b", organization: "Ward B" };
	const privacy = { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6 };
	const entries: NewEntry[] = [
		{
			type: "job.proposed",
			facts: {
				name: job,
				technique: "federated_learning",
				specificationHash: hashOf(""),
				submitter,
				federationId: "wards",
				rounds: 1,
				privacy,
				protocol: "training",
				secureAggregation: true,
			},
		},
		{ type: "job.started", facts: { participants: [{ peer: "a", organization: "Ward A" }, submitter] } },
		{ type: "data.used", facts: { use: "job", columns: ["age"], recordsAtMost: 600 } },
		{
			type: "release.made",
			facts: {
				kind: "round",
				contributors: 2,
				contributed: true,
				mechanism: privacy.mechanism,
				chargeIds: [],
				epsilonSpent: 1.2341,
			},
		},
		{ type: "model.recorded", facts: { hash: hashOf(job), rounds: 1 } },
		{ type: "job.ended", facts: { state: "completed" } },
	];
	if (start !== undefined) entries.push({ type: "model.continued", facts: { start: hashOf(start) } });
	return entries.map((entry) => ({ ...entry, job, dataset }));
}

export function requested(reference: string, dueOn: string): NewEntry {
	return {
		type: "request.received",
		facts: { reference, law: "gdpr", right: "erasure", receivedOn: "2025-12-01", dueOn },
	};
}
