import type { ControlService } from "../../../node/api/compliance/controls.ts";

const declared = async () => ({ entry: 1 });
const attested = async () =>
	({ id: "GDPR-01-a", statement: "", role: "counsel", standing: "valid" }) as const;

export const fakeControls: ControlService = {
	noteAttack: async () => {},
	status: async () => ({ scope: {}, asOf: null, logSize: 0, integrity: { verified: true }, laws: [] }),
	attest: attested,
	withdraw: attested,
	profile: declared,
	applicability: declared,
	agreement: declared,
	review: declared,
	records: async () => ({ records: [] }),
};
