/** Warnings about dates that only the audit log holds: agreements, retention and requests to retrain. */
import type { Entry } from "#src/audit/entry.ts";
import { afterDayMs } from "#src/compliance/evidence/deadlines.ts";
import { DAY_MS } from "#src/compliance/evidence/evidence.ts";
import { inForceAt } from "#src/compliance/registers/agreements.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { isEndingSoon, NOTICE_DAYS } from "../../api/endingSoon.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import type { Expiry } from "../../api/operations/expiries.ts";

const TYPES = [
	"compliance.agreement",
	"processing.stated",
	"erasure.retraining_requested",
	"erasure.retraining_approved",
] as const;

export interface Present {
	readonly nowMs: number;
	/** The other members. */
	readonly members: readonly { readonly peer: string; readonly organization: string }[];
	readonly datasets: readonly string[];
	/** How long a request to retrain awaits a second person. */
	readonly secondPersonDays: number;
}

export class LoggedDates {
	readonly #log: Pick<AuditLog, "entries" | "size">;
	readonly #agreements: Entry<"compliance.agreement">[] = [];
	/** By dataset. */
	readonly #statements = new Map<string, Entry<"processing.stated">>();
	/** By job. */
	readonly #retrainings = new Map<string, Entry<"erasure.retraining_requested">>();
	readonly #inTurn = oneAtATime();
	#read = 0;

	constructor(log: Pick<AuditLog, "entries" | "size">) {
		this.#log = log;
	}

	/** Reads each entry once. @throws AlthingError `store.corrupt` */
	async ending(present: Present): Promise<Expiry[]> {
		await this.#inTurn(() => this.#catchUp());
		return [
			...this.#endingAgreements(present),
			...this.#endingRetention(present),
			...this.#lapsingRetrainings(present),
		];
	}

	async #catchUp(): Promise<void> {
		const { size } = this.#log;
		for await (const entry of this.#log.entries({ from: this.#read, types: TYPES })) {
			const { job = "", dataset = "" } = entry;
			if (entry.type === "compliance.agreement") this.#agreements.push(entry);
			else if (entry.type === "processing.stated") this.#statements.set(dataset, entry);
			else if (entry.type === "erasure.retraining_requested") this.#retrainings.set(job, entry);
			else this.#retrainings.delete(job);
			this.#read = entry.index + 1;
		}
		this.#read = Math.max(this.#read, size);
	}

	/** The warning stays after the end, for as long as the organization is a member. */
	#endingAgreements({ members, nowMs }: Present): Expiry[] {
		return members.flatMap(({ peer, organization }): Expiry | [] => {
			const filed = this.#agreements.filter(({ facts }) => facts.peer === peer);
			const begun = filed.findLast(({ facts }) => Date.parse(facts.validFrom) <= nowMs);
			if (begun === undefined) return [];
			const { validFrom, expiresAt, country } = begun.facts;
			const life = { startMs: Date.parse(validFrom), endMs: Date.parse(expiresAt) };
			const hasExpired = life.endMs <= nowMs;
			if (!hasExpired && (!isEndingSoon(life, NOTICE_DAYS.term, nowMs) || inForceAt(filed, expiresAt)))
				return [];

			return {
				rule: "agreement.expiring",
				name: `agreement with ${organization}`,
				detail: hasExpired
					? `expired at ${expiresAt}, and no other is in force`
					: `expires at ${expiresAt}, and no other follows it`,
				remedy: `record the next with \`althing compliance agreement ${peer} --country ${country} --from ${hasExpired ? "TIME" : expiresAt} --expires TIME --document FILE\``,
				endsAt: new Date(life.endMs).toISOString(),
			};
		});
	}

	/** The warning stays after the last day, because the records are then kept too long. */
	#endingRetention({ datasets, nowMs }: Present): Expiry[] {
		return datasets.flatMap((dataset): Expiry | [] => {
			const lastDay = this.#statements.get(dataset)?.facts.retainUntil;
			if (lastDay === undefined || afterDayMs(lastDay) - nowMs > NOTICE_DAYS.term * DAY_MS) return [];
			return {
				rule: "retention.ending",
				name: `retention of ${dataset}`,
				detail: `its last day ${afterDayMs(lastDay) > nowMs ? "is" : "was"} ${lastDay}`,
				remedy: `remove the dataset by then, or state a later day with \`althing compliance processing ${dataset} --retain-until DATE\``,
				endsAt: new Date(afterDayMs(lastDay)).toISOString(),
			};
		});
	}

	/** No inbox lists these requests, so the warning lasts as long as they do. */
	#lapsingRetrainings({ nowMs, secondPersonDays }: Present): Expiry[] {
		return [...this.#retrainings].flatMap(([job, { time, facts }]): Expiry | [] => {
			const endMs = Date.parse(time) + secondPersonDays * DAY_MS;
			if (endMs < nowMs) return [];
			const endsAt = new Date(endMs).toISOString();
			return {
				rule: "request.lapsing",
				name: `retraining of ${job}`,
				detail: `the request lapses at ${endsAt} unless a second person repeats it`,
				remedy: `with another access token, run \`althing compliance retrain ${job} --start ${facts.start ?? "random"}\``,
				endsAt,
			};
		});
	}
}
