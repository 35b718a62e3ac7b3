/** Collects from the running parts what will soon expire or run out, for `doctor` and the alerts. */
import { deliveriesOf } from "../../src/privacy/budget/deliveries.ts";
import type { ApprovalService } from "../api/jobs/approvals.ts";
import type { Expiry } from "../api/operations/expiries.ts";
import { REQUEST_DAYS } from "../compliance/registers/secondPerson.ts";
import { KeyQuota } from "../jobs/admission/keyQuota.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import { endingCertificates } from "../monitoring/expiries/certificates.ts";
import { crowdingMembers, lowLimits } from "../monitoring/expiries/limits.ts";
import { LoggedDates } from "../monitoring/expiries/loggedDates.ts";
import {
	endingApprovals,
	endingBudgets,
	endingTokens,
	lapsingProposals,
	lapsingRequests,
} from "../monitoring/expiries/terms.ts";
import { certificateProblem } from "../outbound/checks.ts";
import type { TokenStore } from "../rpc/tokens.ts";
import type { NodeContext } from "./context.ts";
import type { LocalParts } from "./data.ts";
import type { Membership } from "./federation.ts";

interface Parts extends LocalParts {
	readonly membership: Membership;
	readonly jobs: AllJobs;
	readonly tokens: Pick<TokenStore, "list">;
	readonly approvals: Pick<ApprovalService, "list">;
}

export class Expiries {
	readonly #node: NodeContext;
	readonly #parts: Parts;
	readonly #logged: LoggedDates;

	constructor(node: NodeContext, parts: Parts) {
		this.#node = node;
		this.#parts = parts;
		this.#logged = new LoggedDates(parts.store.audit);
	}

	/** Returns the warnings, the earliest end first. */
	async list(): Promise<Expiry[]> {
		const { directory, config, certificate, self } = this.#node;
		const { tokens, approvals, data, membership } = this.#parts;
		const nowMs = Date.now();
		const datasets = (await data.datasets.list()).map(({ name }) => name);
		const members = membership.federation.chain?.head.members.filter(({ peer }) => peer !== self.peer) ?? [];
		const { ledger } = data.budgets;
		const ofDatasets = datasets.flatMap((name) => ledger.account(name)?.id ?? []);
		const ofWebSockets = await certificateProblem(certificate);

		const found: Expiry[] = [
			...endingTokens(tokens.list(), nowMs),
			...endingApprovals(approvals.list(), nowMs),
			...endingBudgets(ledger.accounts(), ofDatasets, nowMs),
			...(ofWebSockets ? [{ rule: "certificate.expiring", ...ofWebSockets } as const] : []),
			...(await endingCertificates(directory, config, nowMs)),
			...(await this.#ofRequests(nowMs)),
			...(await this.#ofLimits(datasets)),
			...(await this.#logged.ending({
				nowMs,
				members,
				datasets,
				secondPersonDays: REQUEST_DAYS,
			})),
		];
		const endOf = ({ endsAt }: Expiry) => (endsAt === undefined ? nowMs : Date.parse(endsAt));
		return found.sort((a, b) => endOf(a) - endOf(b));
	}

	async #ofRequests(nowMs: number): Promise<Expiry[]> {
		const { jobs, membership } = this.#parts;
		const { federation, federationCommands } = membership;
		if (!federation.isMember) return [];

		const { pending } = await federationCommands.show();
		const proposals = jobs.openProposals();
		const undecided = new Set(jobs.waitingForPerson().map(({ jobId }) => jobId));
		return [
			...lapsingRequests(pending, this.#node.self.peer, nowMs),
			...lapsingProposals(proposals, undecided, nowMs),
			...crowdingMembers(proposals, (peer) => federation.organizations().get(peer) ?? peer),
		];
	}

	async #ofLimits(names: readonly string[]): Promise<Expiry[]> {
		const { store, jobs, data } = this.#parts;
		const { budgets, datasets } = data;
		const { policy } = this.#node.config;
		// A quota reads the stored counts once, so each look needs its own.
		const keys = new KeyQuota({ store, budgets, policy, former: data.formerJobs });

		const found: Expiry[] = [];
		for (const name of names) {
			const deliveries = Math.max(
				datasets.get(name)?.deliveries?.at(-1)?.last ?? 1,
				deliveriesOf(budgets.ledger.account(name) ?? {}).length,
			);
			const use = {
				exactResults: jobs.exactResultsThisYear(name),
				keysQueried: await keys.keysThisYear(name),
			};
			found.push(...lowLimits({ name, deliveries, ...use }, policy));
		}
		return found;
	}
}
