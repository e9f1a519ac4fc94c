package org.rale.raled.etcd.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.io.StringReader;
import java.util.Base64;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raled.etcd.proto.AlarmRequest;
import org.rale.raled.etcd.proto.AuthenticateRequest;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.TxnRequest;

class JsonReadingTest {
  private static final Message RANGE = RangeRequest.getDefaultInstance();
  private static final Message TXN = TxnRequest.getDefaultInstance();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {"key":"YQ==","range_end":"Yg"}|key: "a" range_end: "b"
          {"rangeEnd":"Pz8-","key":"Pz8/"}|key: "???" range_end: "??>"
          {"limit":"5","revision":1e3}|limit: 5 revision: 1000
          {"limit":9007199254740993.0}|limit: 9007199254740993
          {"keys_only":true,"count_only":"true"}|keys_only: true count_only: true
          {"sort_order":"DESCEND","sort_target":3}|sort_order: DESCEND sort_target: MOD
          {"key":null,"limit":1,"new":[{"x":1}]}|limit: 1
          {"key":"YQ=="} ignored|key: "a"
          """)
  void parsesRequestsAccordingToTheProtobufJsonMapping(String json, String expected)
      throws Exception {
    assertThat(JsonReading.one(new StringReader(json), RANGE))
        .isEqualTo(TextFormat.parse(expected, RangeRequest.class));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          []|invalid value for RangeRequest
          {key:"YQ=="}|Unexpected character
          {"key":'YQ=='}|Unexpected character
          {/* none */}|Unexpected character
          {"limit":01}|Invalid numeric value
          null|invalid value null for RangeRequest
          {"key":"Y"}|invalid value "Y" for key
          {"key":"YQ==YQ=="}|for key
          {"key":"YW\u0161a"}|for key
          {"key":{}}|invalid value for key
          {"limit":1.5}|invalid value 1.5 for limit
          {"limit":"9223372036854775808"}|for limit
          {"limit":1e999999999}|for limit
          {"limit":1e-999999999}|for limit
          {"limit":1e99999999999}|can't be read
          {"keys_only":1}|invalid value 1 for keys_only
          {"range_end":"","rangeEnd":""}|range_end is given twice
          """)
  void refusesInvalidValues(String json, String reason) {
    assertRefused(json, RANGE, reason);
  }

  @Test
  void anUnsignedNumberUsesAll64Bits() throws Exception {
    Message alarm = AlarmRequest.getDefaultInstance();
    assertThat(JsonReading.one(new StringReader("{\"memberID\":18446744073709551615}"), alarm))
        .isEqualTo(AlarmRequest.newBuilder().setMemberID(-1).build());
    assertRefused("{\"memberID\":18446744073709551616}", alarm, "for memberID");
    assertRefused("{\"memberID\":-1}", alarm, "for memberID");
  }

  @Test
  void transactionWithAmbiguousNullOrNonArrayOperationsIsRefused() {
    assertRefused(
        "{\"success\":[{\"request_put\":{},\"request_range\":{}}]}", TXN, "exclude each other");
    assertRefused("{\"success\":{\"request_put\":{}}}", TXN, "success must be an array");
    assertRefused("{\"success\":[null]}", TXN, "invalid value null");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 12_287, 12_288, 12_289, 3 << 19})
  void base64IsDecodedCorrectlyAtAndBeyondTheBlockSize(int length) throws Exception {
    byte[] key = new byte[length];
    new Random(length).nextBytes(key);
    String json = "\uFEFF{\"key\":\"" + Base64.getUrlEncoder().encodeToString(key) + "\"}";
    RangeRequest read = (RangeRequest) JsonReading.one(new StringReader(json), RANGE);
    assertThat(read.getKey().toByteArray()).isEqualTo(key);
  }

  @Test
  void excessiveStringLengthNestingDepthOrTokenCountIsRefused() {
    assertRefused(
        "{\"name\":\"" + "n".repeat(65_537) + "\"}",
        AuthenticateRequest.getDefaultInstance(),
        "invalid value for name");
    assertRefused("{\"success\":[{\"request_txn\":".repeat(10_000), TXN, "nesting depth");
    assertRefused("{\"new\":[" + "1,".repeat(300_000) + "1]}", TXN, "Token count");
  }

  private static void assertRefused(String json, Message prototype, String reason) {
    assertThatThrownBy(() -> JsonReading.one(new StringReader(json), prototype))
        .isInstanceOf(InvalidProtocolBufferException.class)
        .hasMessageContaining(reason);
  }
}
