package org.rale.dstore;

import java.util.Arrays;

/**
 * Finds rows by key: a trie over the 64-bit hash of the key, with six bits per level. Its leaves
 * hold up to {@value #LEAF_ROWS} row numbers, sorted by hash and then by key.
 *
 * <p><b>Why a trie with sorted leaves.</b> A flat hash table has to double at some point, and the
 * insert that does it moves every row, while the node answers no heartbeat. Here, a full leaf is
 * split into 64, which moves {@value #LEAF_ROWS} numbers however large the table is.
 *
 * <p><b>Collisions.</b> Keys that share the leading bits of the hash make the trie deeper only
 * where they are. Keys that share all 64 bits stay in one leaf, beyond its limit: finding one takes
 * logarithmic time, inserting one moves all that follow. So only a large set of full collisions
 * makes inserts slow (quadratic in total), and {@link SipHash} makes such sets infeasible to find.
 *
 * <p>The shape of the trie depends on the history of this node, because a split leaf is merged
 * again only when few rows are left. So nothing that leaves the node may depend on it.
 */
final class HashIndex {
  static final int LEAF_ROWS = 256;

  /**
   * A branch with this many rows or fewer becomes a leaf. That is well below a full leaf, so that
   * it is not soon split again.
   */
  static final int COLLAPSE_ROWS = 64;

  static final int BITS = 6;
  private static final int FANOUT = 1 << BITS;

  /** The number of levels that use up all bits of the hash. */
  private static final int LEVELS = (Long.SIZE + BITS - 1) / BITS;

  private final RowHeap rows;
  private Node root = new HashLeaf(0);

  /**
   * @param rows the rows that the numbers stand for; their keys are compared
   */
  HashIndex(RowHeap rows) {
    this.rows = rows;
  }

  /** Returns the number of the key's row, or {@link RowHeap#NONE}. */
  int find(long hash, byte[] key) {
    return leaf(hash).find(rows, hash, key);
  }

  /** Returns the leaf that holds the rows with this hash, if there are any. */
  HashLeaf leaf(long hash) {
    Node node = root;
    for (int level = 0; node instanceof Branch branch; level++) {
      node = branch.children[slot(hash, level)];
    }
    return (HashLeaf) node;
  }

  /** Adds a row, whose key must not be in the index yet. */
  void insert(long hash, int number) {
    root = insert(root, 0, hash, number);
  }

  /** Removes a key, which must be in the index; its row must still be in the heap. */
  void remove(long hash, byte[] key) {
    root = remove(root, 0, hash, key);
  }

  /**
   * Fills the index, which must be empty, in one go. This is many times faster than adding row by
   * row, because each part of memory is written once. The rows must have the numbers 0, 1, 2 and so
   * on, in the order of their keys.
   *
   * @param hashes of the keys, by row number; the array is sorted in place
   * @param count the number of rows; later elements of the array are ignored
   */
  void load(long[] hashes, int count) {
    if (!(root instanceof HashLeaf leaf) || leaf.size() > 0) {
      throw new IllegalStateException("bulk loading needs an empty index");
    }
    root = new BulkLoad(hashes, count).node(0, count, 0);
  }

  /** Sorts row numbers by hash, level by level from the top, and builds the nodes on the way. */
  private static final class BulkLoad {
    private final long[] hashes;
    private final int[] numbers;
    private final long[] sortedHashes;
    private final int[] sortedNumbers;

    BulkLoad(long[] hashes, int count) {
      this.hashes = hashes;
      this.numbers = new int[count];
      this.sortedHashes = new long[count];
      this.sortedNumbers = new int[count];
      for (int i = 0; i < count; i++) {
        numbers[i] = i;
      }
    }

    /** Builds the node for these rows, whose hashes are equal in all bits above the level. */
    Node node(int from, int to, int level) {
      if (to - from <= LEAF_ROWS || level == LEVELS) {
        return leaf(from, to, level);
      }
      int[] ends = sort(from, to, level);
      Branch branch = new Branch(to - from, new Node[FANOUT]);
      int start = from;
      for (int slot = 0; slot < FANOUT; slot++) {
        branch.children[slot] = node(start, ends[slot], level + 1);
        start = ends[slot];
      }
      return branch;
    }

    private HashLeaf leaf(int from, int to, int level) {
      if (level < LEVELS) {
        sort(from, to, level);
        insertionSort(from, to);
      }
      return new HashLeaf(
          level, Arrays.copyOfRange(hashes, from, to), Arrays.copyOfRange(numbers, from, to));
    }

    /**
     * Sorts the rows by their slot at this level, keeping the order within each slot. Returns the
     * end position of each slot.
     */
    private int[] sort(int from, int to, int level) {
      int[] ends = new int[FANOUT];
      for (int i = from; i < to; i++) {
        ends[slot(hashes[i], level)]++;
      }
      int end = from;
      for (int slot = 0; slot < FANOUT; slot++) {
        end += ends[slot];
        ends[slot] = end - ends[slot];
      }
      for (int i = from; i < to; i++) {
        int at = ends[slot(hashes[i], level)]++;
        sortedHashes[at] = hashes[i];
        sortedNumbers[at] = numbers[i];
      }
      System.arraycopy(sortedHashes, from, hashes, from, to - from);
      System.arraycopy(sortedNumbers, from, numbers, from, to - from);
      return ends;
    }

    /**
     * Completes the sort by insertion, which is fast because the rows are nearly in order. Rows
     * with equal hashes stay sorted by key.
     */
    private void insertionSort(int from, int to) {
      for (int i = from + 1; i < to; i++) {
        long hash = hashes[i];
        int number = numbers[i];
        int at = i;
        while (at > from && Long.compareUnsigned(hashes[at - 1], hash) > 0) {
          hashes[at] = hashes[at - 1];
          numbers[at] = numbers[at - 1];
          at--;
        }
        hashes[at] = hash;
        numbers[at] = number;
      }
    }
  }

  private Node insert(Node node, int level, long hash, int number) {
    return switch (node) {
      case Branch branch -> {
        int slot = slot(hash, level);
        branch.children[slot] = insert(branch.children[slot], level + 1, hash, number);
        branch.rows++;
        yield branch;
      }
      case HashLeaf leaf -> {
        leaf.insert(rows, hash, number);
        yield leaf.size() > LEAF_ROWS && level < LEVELS ? split(leaf, level) : leaf;
      }
    };
  }

  private Node remove(Node node, int level, long hash, byte[] key) {
    return switch (node) {
      case Branch branch -> {
        int slot = slot(hash, level);
        branch.children[slot] = remove(branch.children[slot], level + 1, hash, key);
        branch.rows--;
        yield branch.rows <= COLLAPSE_ROWS ? collapse(branch, level) : branch;
      }
      case HashLeaf leaf -> {
        leaf.remove(rows, hash, key);
        yield leaf;
      }
    };
  }

  private static Branch split(HashLeaf leaf, int level) {
    Branch branch = new Branch(leaf.size(), new Node[FANOUT]);
    int from = 0;
    for (int slot = 0; slot < FANOUT; slot++) {
      int to = from;
      while (to < leaf.size() && slot(leaf.hash(to), level) == slot) {
        to++;
      }
      branch.children[slot] = leaf.below(from, to);
      from = to;
    }
    if (from != leaf.size()) {
      throw new IllegalStateException("a leaf out of order: " + from + " of " + leaf.size());
    }
    return branch;
  }

  private static HashLeaf collapse(Branch branch, int level) {
    HashLeaf leaf = new HashLeaf(level);
    gather(branch, leaf);
    return leaf;
  }

  /** Appends all rows below the node to a leaf, in the order of their hashes. */
  private static void gather(Node node, HashLeaf into) {
    switch (node) {
      case Branch branch -> {
        for (Node child : branch.children) {
          gather(child, into);
        }
      }
      case HashLeaf leaf -> into.append(leaf);
    }
  }

  /**
   * Returns the six bits of the hash that belong to the level, counted from the top. The last level
   * has the remaining four.
   */
  private static int slot(long hash, int level) {
    return (int) ((hash << (BITS * level)) >>> (Long.SIZE - BITS));
  }

  /**
   * Estimates how many of the rows below a node have a lower hash, if hashes are spread evenly:
   * from 0 to {@code rows - 1}.
   */
  static int share(long hash, int level, int rows) {
    long bitsBelow = level < LEVELS ? (hash << (BITS * level)) >>> Integer.SIZE : 0;
    return (int) ((bitsBelow * rows) >>> Integer.SIZE);
  }

  sealed interface Node permits Branch, HashLeaf {}

  private static final class Branch implements Node {
    private final Node[] children;
    private int rows;

    Branch(int rows, Node[] children) {
      this.rows = rows;
      this.children = children;
    }
  }
}
