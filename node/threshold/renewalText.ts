/** Descriptions of pending renewals, for `keys show` and `doctor`. */
import type { KeyStatus } from "../api/federation/thresholdKey.ts";

export const RENEWAL_REASONS: Readonly<Record<NonNullable<KeyStatus["renewal"]>["reason"], string>> = {
	former_member: "a former member's share is still valid",
	new_key: "the charter orders a new key",
	requested: "a refresh was requested at this node",
	scheduled: "the shares are older than the charter allows",
};
