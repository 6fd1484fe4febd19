/** A queue file with further keys of root and of its partition. */
export const queueFile = (root: object, partition = {}) => ({
  partitions: [
    { name: "default", queues: [{ name: "root", submitacl: "*", ...root }], ...partition },
  ],
});

/** A queue file whose only leaf, `root.a`, has these keys. */
export const leafFile = (leaf: object) => queueFile({ queues: [{ name: "a", ...leaf }] });
