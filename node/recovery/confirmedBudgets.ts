/** The budget service of a node that may be a successor, where lifting the restore's freeze confirms the catch-up. */
import { AlthingError } from "../../crypto/error.ts";
import { quoteForShell } from "../../src/shell.ts";
import { actorOf, type CallContext } from "../api/call.ts";
import type { BudgetUnfreezing, UnfrozenAccount } from "../api/data/budget.ts";
import type { RecoveryView } from "../api/data/recovery.ts";
import { UNFREEZE_NOTICE } from "../budget/restoreFreeze.ts";
import { type KnownNames, NamedBudgets, type NamedBudgetsOptions } from "../federation/namedBudgets.ts";
import type { Recovery } from "./recovery.ts";
import { listIncompleteReports } from "./reportGaps.ts";

const OWN_SPENDING =
	"No member knows this organization's own jobs, single-site trainings and queries after the backup. Unless you have done so, lower the limits by their cost (`althing budget set`).";

const FREEZES_AGAIN =
	"Once the members have approved this node's return, it charges the jobs that they report, and freezes again until you confirm those.";

interface Options extends NamedBudgetsOptions {
	readonly recovery: Pick<Recovery, "show" | "chargeReported" | "resumeOffers">;
}

export class ConfirmedBudgets extends NamedBudgets {
	readonly #options: Options;

	constructor(options: Options, names: KnownNames) {
		super(options, names);
		this.#options = options;
	}

	/** @throws AlthingError `budget.reports_missing` */
	override async unfreeze(
		{ account, force }: BudgetUnfreezing,
		context: CallContext,
	): Promise<UnfrozenAccount> {
		const { recovery, budgets, store } = this.#options;
		const { id = account } = budgets.ledger.account(account) ?? {};
		const { frozen, stage } = await recovery.show();
		if (!frozen.includes(id)) return super.unfreeze({ account }, context);

		// The organization may need its own jobs meanwhile, or may never get the seat.
		if (stage === "awaiting_seat") {
			const unfrozen = await super.unfreeze({ account }, context);
			return { ...unfrozen, notice: `${UNFREEZE_NOTICE} ${FREEZES_AGAIN}` };
		}

		await recovery.chargeReported();
		const view = await recovery.show();
		const hasGaps = listIncompleteReports(view).length > 0;
		const isComplete = view.stage === "collected" && !hasGaps;
		const remedy = hasGaps ? "Run `althing budget missed` to see why. Then lower" : "Wait, or lower";
		if (!isComplete && force !== true)
			throw new AlthingError(
				"budget.reports_missing",
				`The budget stays frozen, because ${whatIsMissing(view)}. This node may have spent more than its ledger shows. ${remedy} the limits by what is missing and run \`althing budget unfreeze ${quoteForShell(id)} --force\`.`,
				{ account: id },
			);

		const unreported = view.members.flatMap(({ peer, reported }) => (reported ? [] : peer));
		const facts = { account: id, complete: isComplete, unreported };
		await store.audit.append({ type: "backup.confirmed", actor: actorOf(context.caller), facts });
		const unfrozen = await super.unfreeze({ account }, context);
		await recovery.resumeOffers();

		const notice = [
			OWN_SPENDING,
			view.unattributed &&
				"Some spending counts against every budget until `althing budget attribute` says whose it is.",
			view.stage !== "collected" && "Jobs that members report later are still charged, even past the limit.",
			"Make a new backup now: an earlier one cannot give the seat back a second time.",
			view.schemas.length > 0 && `These schemas are published again: ${view.schemas.join(", ")}.`,
		];
		return { ...unfrozen, missed: view, notice: notice.filter(Boolean).join(" ") };
	}
}

/** Returns a clause about a catch-up that is not complete. */
export function whatIsMissing(view: RecoveryView): string {
	const { stage, members, jobs } = view;
	if (stage === "awaiting_seat") return "the other members have yet to approve this node's return";

	const incomplete = listIncompleteReports(view);
	if (incomplete.length > 0) return `${incomplete.join(", ")} cannot report all the jobs after the backup`;

	const silent = members.flatMap(({ organization, reported }) => (reported ? [] : organization));
	if (silent.length > 0)
		return `${silent.join(", ")} ${silent.length === 1 ? "has" : "have"} not reported the jobs after the backup`;
	const uncharged = jobs.flatMap(({ id, charged }) => (charged ? [] : id.slice(0, 12)));
	return `${uncharged.length === 1 ? "job" : "jobs"} ${uncharged.join(", ")} could not be charged yet`;
}
