/** Version 0.5.0 tagged its jobs with the key `edition`. It is part of their hashes, and selects no behavior. */
import { z } from "zod";

// A default in the schema would change the hash of stored jobs.
export const editionField = {
	edition: z.literal(5).optional().meta({ readOnly: true, description: "Has no effect." }),
};
