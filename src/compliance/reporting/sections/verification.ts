/** A report's last section: how to verify it. */

import { fields, paragraph, type Section } from "#src/documents/blocks.ts";
import type { Report } from "../report.ts";
import { failed } from "./marks.ts";

export function verificationSection({ recipe, peer, assessment: { integrity } }: Report): Section {
	return {
		title: "How to check this report",
		blocks: [
			fields(
				["Node", peer ?? "unknown"],
				["Log entries", `0–${recipe.logSize - 1}`],
				["Root hash (RFC 6962)", recipe.root],
				["Log verification", integrity.verified ? "passed" : failed(integrity.problem)],
				["Made by", recipe.software],
			),
			paragraph(
				'Ask the organization to export its audit log ("althing audit export"). Then run "althing compliance verify REPORT BUNDLE", which verifies the log\'s signatures, regenerates this report and compares every byte. It needs no node and no network. The numbers under "Entries" are indices in that log.',
			),
			paragraph(
				"Verification shows that the report matches the log, and that the log was not changed after it was signed. It cannot show that attestations are true, or what happened outside the node.",
			),
		],
	};
}
