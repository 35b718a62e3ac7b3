/** Stand-ins for the daemon's registers and reports. */
import type { JobSummary } from "../../../node/api/jobs/jobs.ts";
import type { Services } from "../../../node/api/services.ts";
import { requestRecord } from "../../../src/compliance/registers/requests.ts";

const time = "2026-01-02T03:04:05.000Z";
const facts = {
	reference: "R-1",
	law: "gdpr",
	right: "access",
	receivedOn: "2026-01-02",
	dueOn: "2026-02-02",
} as const;
const request = async () =>
	requestRecord({ received: { type: "request.received", index: 7, time, salt: "", facts } }, time);

export function fakeRegisters(job: JobSummary): Pick<Services, "registers" | "reports" | "jobReports"> {
	return {
		registers: {
			statement: async () => ({}),
			state: async (_, statement) => statement,
			requests: async () => [await request()],
			openRequest: request,
			extendRequest: request,
			closeRequest: request,
			erasureWarnings: async () => new Map(),
			affected: async () => [],
			erasure: async (dataset) => ({
				removes: [dataset],
				shared: [],
				stops: [],
				jobs: [],
				retrainable: [],
				needsSecondPerson: false,
			}),
			erase: async (dataset) => ({ removed: [dataset], stopped: [], jobs: [] }),
			retrain: async () => ({ job, withOwnRecords: true }),
		},
		jobReports: async () => ({
			figures: async () => [],
			file: async () => ({ name: "job.html", mediaType: "text/html", base64: "" }),
		}),
		reports: {
			make: async () => ({ name: "report.html", mediaType: "text/html", logSize: 8, sha256: "", base64: "" }),
		},
	};
}
